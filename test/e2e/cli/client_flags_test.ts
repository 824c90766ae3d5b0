/** The flags of `zoon shell` itself, and of `lock`, `elect`, `barrier`, `watch` and `discover`. */
import { describe, expect, test } from "bun:test";
import { startProxy } from "../../kit/network/proxy.ts";
import { startScript, testRows } from "../flag_rows.ts";
import { useShellFixture } from "../shell_harness.ts";

const fixture = useShellFixture();
let rows = 0;

/** Gives a script a chroot of its own, with the znode /a. */
async function prepare(address = fixture.server.address) {
  const chroot = `/row${++rows}`;
  await fixture.zk.multi().create(chroot).create(`${chroot}/a`, "one").commit();
  return { ZOON_SERVER: address + chroot };
}

/** Nothing listens at port 1. */
const elsewhere = "server=$ZOON_SERVER; export ZOON_SERVER=127.0.0.1:1;";

describe("shell", () => {
  const twice = "printf 'get /x\\nget /a\\n' |";
  const warns = "echo 'get /a watch' |";
  testRows(prepare, [
    [`${elsewhere} zoon shell -s $server --json get /a`, 0, '{"path":"/a","data":"one",…}'],
    ["zoon shell -s $ZOON_SERVER set /a -s zk1:2181", 0, "cZxid…"],
    [
      "zoon shell -s 127.0.0.1:1 --timeout 1ms --wait-for-connection version",
      1,
      "Cannot connect… | No session within 1 ms…",
    ],
    ["zoon shell --auth digest:bob:x whoami", 0, "…digest: bob…"],
    ["echo digest:bob:x > auth; zoon shell --auth-file auth whoami", 0, "…digest: bob…"],
    ["echo bob > auth; zoon shell --auth-file auth whoami", 2, "zoon: auth: credentials must have the form…"],
    ["zoon shell --jaas none whoami", 2, "…none…"],
    [`${twice} zoon shell -k`, 1, "… | one | 1 of 2 lines failed"],
    [`${twice} zoon shell --pipeline`, 1, "… | one | 1 of 2 lines failed"],
    [
      "printf 'get /a\\nset -v 7 /a x\\nset /a y\\n' | zoon shell --pipeline",
      1,
      "one | version No is not valid : /a | Failed at line 2…",
    ],
    ["echo 'get $p' > s.zk; zoon shell -f s.zk --var p=/a", 0, "one"],
    ["echo 'get /x' | zoon shell --check", 0, ""],
    [`${warns} zoon shell --strict`, 2, "…Nothing was run, since --strict refuses a script with a warning"],
    ["zoon shell --strict get /a watch", 2, "…--strict refuses…"],
    [
      "printf 'wait /a --timeout 1h\\nwait /a\\n' | zoon shell --timeout 40s",
      0,
      "stdin, line 2: warning: The shell's --timeout is…",
    ],
    ...["-f s.zk", "--check", "--var a=1"]
      .map((flag) =>
        [`zoon shell ${flag} get /a`, 2, "zoon: -f, --var and --check are for scripts…"] as const
      ),
    ["zoon shell --as-zkcli -server $ZOON_SERVER get /a", 0, "Connecting to … | one…"],
    ["zoon shell --as-zkcli -server $ZOON_SERVER --json get /a", 0, '{"path":"/a",…}'],
    ["zoon shell --as-zkcli -server $ZOON_SERVER --strict get /a", 0, "one"],
    ["zoon shell --as-zkcli -server $ZOON_SERVER --pipeline get /a", 0, "one"],
    ["zoon shell status -s 127.0.0.1:1", 1, "…127.0.0.1:1 …"],
  ]);

  test("status --timeout limits the wait for a server that does not answer", async () => {
    using proxy = await startProxy(fixture.server.address);
    proxy.pause();
    const { out } = await startScript("zoon shell status --timeout 7ms", { ZOON_SERVER: proxy.address })
      .ended;
    expect(out).toContain("7 ms");
  });
});

describe("lock", () => {
  const held = "zoon lock /l --data me --";
  testRows(prepare, [
    [`${elsewhere} zoon lock -s $server /l -- echo held`, 0, "held"],
    [`${held} zoon lock /l -n -- true`, 124, "zoon: /l is locked"],
    [`${held} zoon lock /l -n -E 7 -- true`, 7, "zoon: /l is locked"],
    [`${held} sh -c 'zoon shell get $ZOON_LOCK_NODE'`, 0, "me"],
    [`${held} zoon lock /l -n -q -- true`, 124, ""],
    ["zoon lock /l --shared -- zoon lock /l --shared -- echo both", 0, "both"],
    ["zoon lock /l --holders 2 -- zoon lock /l --holders 2 -n -- echo both", 0, "both"],
    ["zoon lock /l --holders 1 -- zoon lock /l --holders 1 -n -- true", 124, "zoon: /l is locked"],
    ["zoon lock /l --layout kazoo -- printenv ZOON_LOCK_NODE", 0, "/l/…__lock__…"],
    [
      "zoon lock /l --grace 9s --session-timeout 40s -- true",
      125,
      "zoon: --grace 9 s needs … this session has 40 s…",
    ],
    ["zoon lock /l --json", "runs", '{"node":"/l/…","token":…}'],
    [
      "zoon shell --auth digest:bob:x create /l '' auth::cdrwa; zoon lock /l --auth digest:bob:x -- echo held",
      0,
      "Created /l | held",
    ],
  ]);
});

describe("elect", () => {
  testRows(prepare, [
    ["zoon elect /e --id me -- zoon elect /e --observe", "runs", "me"],
    ["zoon elect /e --grace 9s -- true", 125, "zoon: --grace 9 s needs…"],
    ["zoon elect /e --json", "runs", '{"node":"/e/…","token":…}'],
    ["zoon elect /e --observe", "runs", "nobody"],
    ["zoon elect /e --observe --json", "runs", '{"leader":null}'],
    ["zoon elect /e --observe -- true", 2, "zoon: --observe runs no command…"],
    [
      "zoon elect /e --once -- sh -c 'zoon shell delete $ZOON_LEADER_NODE; exec sleep 9999'",
      123,
      "zoon: leadership of /e was lost…",
    ],
  ]);
});

test.each(["lock", "elect --once"])(
  "%s --strict gives up when the connection is cut, although a new one works",
  async (command) => {
    const cuts: (() => void)[] = [];
    using proxy = await startProxy(fixture.server.address, (cut) => void cuts.push(cut));
    await using run = startScript(`zoon ${command} --strict /l`, await prepare(proxy.address));
    await run.line(/^\/l\//);
    cuts.forEach((cut) => cut());
    expect(await run.ended).toMatchObject({ code: 123, out: expect.stringContaining("was lost") });
  },
);

describe("barrier", () => {
  testRows(prepare, [
    ["zoon barrier /b --set; zoon shell ls /", 0, "[a, b]"],
    ["zoon barrier /a --remove; zoon shell ls /", 0, "[]"],
    ["zoon barrier /b --count 1 -- echo in", 0, "in"],
  ]);
});

describe("discover", () => {
  const registered = `zoon discover /s web --register a:1 --payload '{"k":7}' --`;
  testRows(prepare, [
    [`${registered} zoon discover /s web --json`, 0, '[{…"address":"a","port":1,…"payload":{"k":7}…}]'],
    [`${registered} ${registered} zoon discover /s web --one`, 0, "a:1"],
    ["zoon discover /s web --register a", 2, 'zoon: --register takes address:port, not "a"'],
    ["zoon discover /s web --payload 1", 2, "zoon: --payload needs --register"],
    ["zoon discover /s --wait", 2, "zoon: --wait needs the name of the service after the path"],
  ]);
});

describe("watch", () => {
  testRows(prepare, [
    [
      "zoon watch /a --initial --once --data --json",
      0,
      '{"event":"Initial","path":"/a","zxid":null,"data":"one",…}',
    ],
    [
      "zoon watch /a --initial --recursive | (read initial; zoon shell create /a/b; cat)",
      "runs",
      "Created /a/b | NodeCreated /a/b",
    ],
  ]);
});

describe("without a server, what has a time limit or does not wait gives up", () => {
  testRows(
    () => ({ ZOON_SERVER: "127.0.0.1:1" }),
    [
      "lock /l -w 1ms",
      "elect /e --timeout 1ms",
      "barrier /b --timeout 1ms",
      "barrier /b --set",
      "barrier /b --remove",
      "discover /s web --timeout 1ms",
    ]
      .map((words) => [`zoon ${words}`, 125, "zoon: Cannot connect to ZooKeeper:…"]),
  );
});
