/** The shell's commands for whole subtrees, files and credentials, as single commands of scripts. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fourLetterWord } from "../../../../src/local_ensemble/four_letter_word.ts";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import type { RunOptions } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runShell, type TestServer, testServer, withoutReport } from "../../shell_harness.ts";

let server: TestServer;
let zk: ZooKeeper;
const directory = makeTempDir();

beforeAll(async () => {
  server = await testServer();
  zk = await connect(server.address);
});

afterAll(async () => {
  await zk?.close();
  await server?.stop();
});

const run = (words: readonly string[], options?: RunOptions) =>
  runShell(["-s", server.address, ...words], options);
const silent = { code: 0, out: "", err: "" };

/** A small subtree with text, binary data, no data and an ACL. */
async function plant(root: string): Promise<void> {
  await zk.create(root, "root");
  await zk.create(`${root}/binary`, Uint8Array.of(0, 255, 7));
  await zk.create(`${root}/config`, null);
  await zk.create(`${root}/config/port`, "8080", { acl: [{ scheme: "world", id: "anyone", perms: 3 }] });
}

describe("exists", () => {
  test("prints the result, and exits with 0 or 1", async () => {
    expect(await run(["exists", "/"])).toEqual({ code: 0, out: "/ exists\n", err: "" });
    expect(await run(["exists", "/nope"])).toEqual({ code: 1, out: "", err: "/nope does not exist\n" });
    const { code, out } = await run(["--json", "exists", "/nope"]);
    expect([code, JSON.parse(out)]).toEqual([1, { path: "/nope", exists: false }]);
  });
});

describe("tree and find", () => {
  beforeAll(() => plant("/look"));

  test("tree draws a subtree, as deep as asked", async () => {
    expect((await run(["tree", "/look"])).out).toBe(
      "/look\n├── binary\n└── config\n    └── port\n\n4 znodes\n",
    );
    expect((await run(["tree", "-L", "1", "/look"])).out).toBe("/look\n├── binary\n└── config\n\n3 znodes\n");
  });

  test("find looks for names, data and ephemeral znodes", async () => {
    await zk.create("/look/lock", "me", { mode: "ephemeral" });
    expect((await run(["find", "/look", "-n", "?o*"])).out).toBe(
      "/look\n/look/config\n/look/config/port\n/look/lock\n",
    );
    expect((await run(["find", "/look", "-d", "80"])).out).toBe("/look/config/port\n");
    expect((await run(["find", "/look", "-e"])).out).toBe("/look/lock\n");
    await zk.delete("/look/lock");
  });
});

test("create -p creates missing parents, and leaves those that exist", async () => {
  await zk.create("/above", "mine");
  expect((await run(["create", "-p", "/above/x/y/z", "data"])).out).toBe("Created /above/x/y/z\n");
  expect((await zk.getData("/above")).text).toBe("mine");
  expect((await zk.getData("/above/x/y")).data).toBeNull();
  expect((await run(["create", "-p", "/above/x/y/z"])).err).toBe("Node already exists: /above/x/y/z\n");
  await zk.create("/above/lock", null, { mode: "ephemeral" });
  expect((await run(["create", "-p", "/above/lock/x/y"])).err).toStartWith(
    "Ephemerals cannot have children: ",
  );
});

describe("deleteall", () => {
  /** @returns The zxids of all deletions below a new subtree that the command deletes. */
  async function zxidsOf(...flags: string[]): Promise<Set<number>> {
    await plant("/gone");
    await using events = await zk.watch("/gone", { recursive: true });
    expect(await run(["--json", "deleteall", "/gone", ...flags])).toMatchObject({
      code: 0,
      out: expect.stringContaining('"deleted":4'),
    });
    const zxids = new Set<number>();
    for await (const { type, path, zxid } of events) {
      if (type === "NodeDeleted") zxids.add(zxid);
      if (path === "/gone") break;
    }
    return zxids;
  }

  test("deletes a subtree in one transaction, or in as many as asked", async () => {
    expect((await zxidsOf()).size).toBe(1);
    expect((await zxidsOf("-b", "2")).size).toBe(2);
  });

  test("says which znode it could not delete", async () => {
    await plant("/kept");
    await zk.setAcl("/kept/config", [{ scheme: "world", id: "anyone", perms: 31 & ~8 }]);
    const { code, err } = await run(["deleteall", "/kept"]);
    expect([code, err]).toEqual([
      1,
      "Failed to delete some node(s) in the subtree!\n" +
      "Some znodes below /kept were not deleted: /kept/config/port: the ACL does not give this session permission\n",
    ]);
  });
});

describe("ls -R", () => {
  test("asks only for the children of znodes that have some", async () => {
    await zk.create("/leaves", null);
    await Promise.all(Array.from({ length: 500 }, (_, at) => zk.create(`/leaves/${at}`, null)));
    const received = async () => {
      const text = await fourLetterWord(server.own!, "srvr");
      return Number(/Received: (\d+)/.exec(text)![1]);
    };
    const before = await received();
    expect((await run(["ls", "-R", "/leaves"])).out.split("\n")).toHaveLength(502);
    expect(await received() - before).toBeLessThan(20);
  });
});

describe("cp and mv", () => {
  test("cp copies data and ACLs, leaves ephemeral znodes out, and replaces nothing", async () => {
    await plant("/from");
    await zk.create("/from/mine", null, { mode: "ephemeral" });
    expect(await run(["cp", "/from", "/copy"])).toEqual({
      code: 0,
      out: "",
      err: "created  /copy\ncreated  /copy/binary\ncreated  /copy/config\ncreated  /copy/config/port\n" +
        "counter advanced  /copy\n4 created, 1 counter advanced\n1 ephemeral znodes were left out\n",
    });
    expect((await zk.getData("/copy/binary")).data).toEqual(Uint8Array.of(0, 255, 7));
    expect((await zk.getData("/copy/config")).data).toBeNull();
    expect((await zk.getAcl("/copy/config/port")).acl).toEqual((await zk.getAcl("/from/config/port")).acl);
    expect(await zk.exists("/copy/mine")).toBeNull();
    expect(await run(["cp", "/from", "/copy"])).toEqual({ code: 1, out: "", err: "/copy already exists\n" });
  });

  test("mv moves all or nothing", async () => {
    await plant("/old");
    expect(await run(["mv", "/old", "/new"]))
      .toEqual({ ...silent, err: expect.stringMatching(/\ndeleted {2}\/old\n4 created, 4 deleted\n$/) });
    expect(await zk.exists("/old")).toBeNull();
    expect((await zk.getData("/new/config/port")).text).toBe("8080");
    expect((await run(["mv", "/new", "/copy"])).err).toBe("/copy already exists; nothing was moved\n");
    expect((await run(["mv", "/new", "/new/below"])).code).toBe(2);
    expect((await zk.getChildren("/new")).children.sort()).toEqual(["binary", "config"]);
  });

  test("a subtree that needs several transactions is moved whole, too", async () => {
    await zk.create("/wide", null);
    const names = Array.from({ length: 1500 }, (_, at) => `n${at}`);
    await Promise.all(names.map((name) => zk.create(`/wide/${name}`, name.padEnd(1000))));
    expect(withoutReport(await run(["mv", "/wide", "/moved"]))).toEqual(silent);
    expect(await zk.exists("/wide")).toBeNull();
    expect((await zk.getChildren("/moved")).children.length).toBe(1500);
    expect((await zk.getData("/moved/n1499")).text).toBe("n1499".padEnd(1000));
  });
});

describe("export and import", () => {
  test("give a subtree back as it was", async () => {
    await plant("/app");
    const file = join(directory, "app.json");
    expect(await run(["export", "/app", file])).toEqual(silent);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(withoutReport(await run(["import", "/again", file]))).toEqual(silent);
    const [first, second] = await Promise.all(["/app", "/again"].map((path) => run(["export", path])));
    expect(second.out).toBe(first.out.replace('"path": "/app"', '"path": "/again"'));
    expect(JSON.parse(first.out)).toMatchObject({
      format: "zoon subtree",
      version: 1,
      znode: {
        data: "root",
        children: {
          binary: { data: { base64: "AP8H" } },
          config: { children: { port: { data: "8080", acl: ["world:anyone:rw"] } } },
        },
      },
    });
  });

  test("import reads standard input, and with -f replaces data", async () => {
    const { out } = await run(["export", "/app"]);
    const changed = out.replace('"8080"', '"9090"');
    expect((await run(["import", "/app"], { input: changed })).err).toStartWith(
      "/app already exists\nimport -f ",
    );
    expect(withoutReport(await run(["import", "-f", "/app"], { input: changed }))).toEqual(silent);
    expect((await zk.getData("/app/config/port")).text).toBe("9090");
  });

  test("import says what is wrong with a file", async () => {
    expect((await run(["import", "/x"], { input: "{" })).err).toStartWith("This is not JSON: ");
    const other = await run(["import", "/x"], { input: '{"format":"other"}' });
    expect(other.err).toStartWith('This is not a subtree that "export" wrote: format: ');
    expect(other.code).toBe(2);
  });
});

describe("files", () => {
  test("create, set and get take and give exact bytes", async () => {
    const file = join(directory, "bytes");
    writeFileSync(file, Uint8Array.of(65, 0, 200, 10));
    expect((await run(["create", "/bytes", "-f", file])).code).toBe(0);
    expect((await zk.getData("/bytes")).data).toEqual(new Uint8Array(readFileSync(file)));
    expect(await run(["set", "/bytes", "-f", "-"], { input: "from stdin\n" })).toEqual(silent);
    expect((await run(["get", "--raw", "/bytes"])).out).toBe("from stdin\n");
    expect((await run(["set", "/bytes", "-f", join(directory, "nope")])).err).toStartWith("Cannot read ");
    expect((await run(["set", "/bytes"])).code).toBe(2);
    expect((await run(["set", "/bytes", "x", "-f", file])).code).toBe(2);
  });

  test("edit writes what the editor leaves, and not over somebody else's change", async () => {
    await zk.create("/text", "one two");
    expect(await run(["edit", "/text"], { env: { VISUAL: "sed -i s/two/three/" } })).toEqual(silent);
    expect((await zk.getData("/text")).text).toBe("one three");
    expect((await run(["edit", "/text"], { env: { VISUAL: "true" } })).out).toBe("Nothing changed\n");
    const script = join(directory, "slow-editor");
    writeFileSync(
      script,
      `echo mine > "$1"; touch ${directory}/started; while [ ! -e ${directory}/go ]; do sleep 0.05; done`,
    );
    const edited = run(["edit", "/text"], { env: { VISUAL: `sh ${script}` } });
    await until("the editor to start", async () => (await Bun.file(`${directory}/started`).exists()));
    await zk.setData("/text", "theirs");
    writeFileSync(join(directory, "go"), "");
    const { err, code } = await edited;
    expect(code).toBe(1);
    const [, kept] = /^Somebody else changed \/text meanwhile. Your text is in (.+)\n$/.exec(err) ?? [];
    expect(readFileSync(kept, "utf8")).toBe("mine\n");
    rmSync(join(kept, ".."), { recursive: true });
    expect((await zk.getData("/text")).text).toBe("theirs");
  });
});

describe("credentials", () => {
  test("come from a flag, a file or the environment; digest makes the ACL", async () => {
    const { out } = await run(["digest", "bob:secret"]);
    expect(out).toBe("bob:fyVmFCwVbTJYrznoSu1koqYEYF0=\n");
    await run(["create", "/secret", "x", `digest:${out.trim()}:cdrwa`]);
    expect((await run(["get", "/secret"])).err).toStartWith(
      "Insufficient permission : /secret\nNo permission to read /secret; ",
    );
    const file = join(directory, "auth");
    writeFileSync(file, "# bob's\ndigest:bob:secret\n");
    const granted = { code: 0, out: "x\n", err: "" };
    expect(await run(["--auth", "digest:bob:secret", "get", "/secret"])).toEqual(granted);
    expect(await run(["--auth-file", file, "get", "/secret"])).toEqual(granted);
    expect(await run(["get", "/secret"], { env: { ZOON_AUTH: "digest:bob:secret" } })).toEqual(granted);
    const wrong = await run(["--auth", "secret", "get", "/secret"]);
    expect(wrong.code).toBe(2);
    expect(wrong.err).not.toContain("secret");
  });
});
