/** Kerberos set-ups of other people's installations, which work with Apache. */
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { connect } from "../../mod.ts";
import { createCachedInitiator, fillCache } from "../../src/io/kerberos/gssapi.ts";
import { setLibcVariable } from "../../src/io/process/libc.ts";
import { OpCode } from "../../src/protocol/op_code.ts";
import { GssapiClient } from "../../src/protocol/sasl/gssapi.ts";
import { alike, type Ensemble, withEnsemble } from "../kit/processes/ensemble.ts";
import { startProcess } from "../kit/processes/process.ts";
import { startProxy } from "../kit/network/proxy.ts";
import {
  formatZooCfg,
  type RunningServer,
  type ServerOptions,
  startServer,
} from "../kit/processes/server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { runZoon, zoonBinary } from "../kit/processes/zoon.ts";
import { type Kdc, makeQuorumCfg, startKdc } from "./kerberos_kdc.ts";

const directory = makeTempDir();
const jaasKey = "java.security.auth.login.config";
const shortNames = {
  "kerberos.removeHostFromPrincipal": "true",
  "kerberos.removeRealmFromPrincipal": "true",
};
const quorum = "zkquorum/localhost@ZOON.TEST";
let kdc: Kdc;
let clientJaas: string;
let fileCount = 0;

function writeFile(text: string): string {
  const path = join(directory, `file-${++fileCount}`);
  writeFileSync(path, text);
  return path;
}

beforeAll(async () => {
  kdc = await startKdc(directory, [
    "zookeeper/localhost",
    "old/localhost",
    "web/localhost",
    "hbase/Node7",
    quorum,
  ]);
  // The keytab keeps these two keys under version 2.
  for (const service of ["old", "web"]) await kdc.admin(`modprinc -kvno 300 ${service}/localhost`);
  clientJaas = writeFile(kdc.section("Client", "hbase/Node7@ZOON.TEST"));
});
afterAll(() => kdc?.kill());

const start = (principal: string, { cfg, env, flags }: ServerOptions = {}) =>
  startServer({
    cfg: { [jaasKey]: writeFile(kdc.section("Server", principal)), ...cfg },
    env: { ...kdc.env, ...env },
    flags,
  });

/** @returns The exit code and the output of `whoami`. */
async function whoAmI({ port }: { port: number }, flags = "", env = {}, host = "localhost"): Promise<string> {
  const { code, out, err } = await runZoon(
    ["shell", "-s", `${host}:${port}`, "--jaas", clientJaas, "whoami"],
    {
      env: { ...kdc.env, CLIENT_JVMFLAGS: flags, ...env },
    },
  );
  return `${code} ${out}${err}`;
}
const accepted = /^0 [^]*sasl: hbase\/Node7@ZOON.TEST\n/;
const refused = /^1 [^]*refused the login/;
const service = (name: string) => `-Dzookeeper.sasl.client.username=${name}`;

/** Starts a proxy that changes the first frame of each login, which has the ticket. */
const changeTickets = (server: RunningServer, change: (frame: Buffer) => Buffer) =>
  startProxy(server.address, () => ({
    onRequest: (frame) =>
      frame.readInt32BE(4) === 1 && frame.readInt32BE(8) === OpCode.sasl ? change(frame) : frame,
  }));

async function expectReplaysRefused(server: RunningServer, flags = "", replays = 1): Promise<void> {
  let first: Buffer | undefined;
  using proxy = await changeTickets(server, (frame) => first ??= Buffer.from(frame));
  expect(await whoAmI(proxy, flags)).toMatch(accepted);
  for (let count = 0; count < replays; count++) expect(await whoAmI(proxy, flags)).toMatch(refused);
  await server.until("the reason in the log", () => server.log().includes("Request is a replay"));
}

describe("a keytab that has the key under another version number", () => {
  test("accepts a login, but only once", async () => {
    await using server = await start("old/localhost@ZOON.TEST");
    await expectReplaysRefused(server, service("old"));
  });

  test("refuses a ticket for another service in that keytab, also under this server's name", async () => {
    await using server = await start("old/localhost@ZOON.TEST");
    expect(await whoAmI(server)).toMatch(refused);
    expect(await whoAmI(server, service("web"))).toMatch(refused);
    // The name of the service is outside of the ticket's encrypted part.
    using proxy = await changeTickets(
      server,
      (frame) => Buffer.from(frame.toString("latin1").replace("\x03web", "\x03old"), "latin1"),
    );
    expect(await whoAmI(proxy, service("web"))).toMatch(refused);
  });
});

test("a key that the KDC has replaced is refused, and the log names its version", async () => {
  await kdc.admin("addprinc -randkey stale/localhost");
  await kdc.admin(`ktadd -k ${kdc.keyTab} stale/localhost`);
  await kdc.admin("cpw -randkey stale/localhost");
  await using server = await start("stale/localhost@ZOON.TEST");
  expect(await whoAmI(server, service("stale"))).toMatch(refused);
  await server.until("the reason in the log", () => server.log().includes("kvno 3 in keytab"));
});

describe("the replay cache", () => {
  // The library prefers TMPDIR to /var/tmp.
  const noTemporaryFiles = { TMPDIR: join(directory, "missing") };

  test("needs no temporary directory", async () => {
    await using server = await start("zookeeper/localhost@ZOON.TEST", { env: noTemporaryFiles });
    await expectReplaysRefused(server);
  });

  test("is shared with the workers", async () => {
    await using server = await start("zookeeper/localhost@ZOON.TEST", { flags: ["--workers", "2"] });
    await expectReplaysRefused(server, "", 4);
  });

  test("is in KRB5RCACHEDIR, if that is set", async () => {
    const own = makeTempDir();
    await using server = await start("zookeeper/localhost@ZOON.TEST", { env: { KRB5RCACHEDIR: own } });
    expect(await whoAmI(server)).toMatch(accepted);
    expect([...new Bun.Glob("*").scanSync(own)]).toHaveLength(1);
  });
});

test("a server's principal without a realm is in the default realm", async () => {
  await using server = await start("zookeeper/localhost", { cfg: shortNames });
  expect(await whoAmI(server)).toMatch(/^0 [^]*sasl: hbase\n/);
});

test("a client that asks for another name gets that of its ticket", async () => {
  const target = "zookeeper/localhost@ZOON.TEST";
  await using server = await start(target, { cfg: { superUser: "root" } });
  setLibcVariable("KRB5_CONFIG", kdc.configFile);
  fillCache("hbase", { principal: "hbase/Node7", keyTab: kdc.keyTab }, target);
  const sasl = () => {
    const context = createCachedInitiator(target, "hbase");
    const wrap = context.wrap.bind(context);
    context.wrap = (choice) => wrap(Buffer.concat([choice, Buffer.from("root")]));
    return new GssapiClient(context, target);
  };
  await using zk = await connect(server.address, { sasl });
  expect((await zk.whoAmI()).filter(({ scheme }) => scheme !== "ip"))
    .toEqual([{ scheme: "sasl", user: "hbase/Node7@ZOON.TEST" }]);
});

test("auth_to_local takes Java's regular expressions", async () => {
  const rule = String.raw`RULE:[2:$1@$0](\p{Lower}+@\QZOON.TEST\E)s/\Q@ZOON.TEST\E/-admin/`;
  const flags = (text: string) => ({ env: { JVMFLAGS: `-Dzookeeper.security.auth_to_local=${text}` } });
  await using quoted = await start("zookeeper/localhost@ZOON.TEST", { cfg: shortNames, ...flags(rule) });
  expect(await whoAmI(quoted)).toMatch(/^0 [^]*sasl: hbase-admin\n/);
  await using whole = await start("zookeeper/localhost@ZOON.TEST", {
    cfg: shortNames,
    ...flags("RULE:[2:$1]s/.+/svc-$0/"),
  });
  expect(await whoAmI(whole)).toMatch(/^0 [^]*sasl: svc-hbase\n/);
});

describe("-Djava.security.krb5.conf", () => {
  const flag = (file: string) => `-Djava.security.krb5.conf=${file}`;

  test("names the configuration of a server and of a shell", async () => {
    await using server = await start("zookeeper/localhost", {
      env: { KRB5_CONFIG: "", SERVER_JVMFLAGS: flag(kdc.configFile) },
    });
    expect(await whoAmI(server, flag(kdc.configFile), { KRB5_CONFIG: undefined })).toMatch(accepted);
  });

  test("is ignored with a warning if KRB5_CONFIG is set", async () => {
    const other = flag(writeFile("[libdefaults]\ndefault_realm = OTHER.TEST\ndns_lookup_kdc = false\n"));
    await using server = await start("zookeeper/localhost", { env: { SERVER_JVMFLAGS: other } });
    const output = await whoAmI(server, other);
    expect(output).toMatch(accepted);
    for (const text of [output, server.log()]) expect(text).toMatch(/java.security.krb5.conf.*KRB5_CONFIG/);
  });
});

test("a shell that uses an alias is told the full name, and the setting that helps", async () => {
  await using server = await start("zookeeper/localhost@ZOON.TEST");
  const output = await whoAmI(server, "", {}, "127.0.0.1");
  expect(output).toMatch(/^1 [^]*full name, localhost,/);
  const [setting] = /-Dzookeeper.server.principal=\S+/.exec(output)!;
  expect(await whoAmI(server, setting, {}, "127.0.0.1")).toMatch(accepted);
});

const makeMemberCfg = (learner = quorum) =>
  makeQuorumCfg(writeFile(kdc.section("QuorumServer", quorum) + kdc.section("QuorumLearner", learner)));

/** Prepares two members on the host `localhost`. The library maps no address to a realm. */
const withMembers = (use: (servers: Ensemble) => Promise<unknown>) =>
  withEnsemble(alike("zoon", 2), { cfg: makeMemberCfg() }, (servers) => {
    for (const { id, ports } of servers.members) {
      servers.configure({ [`server.${id}`]: `localhost:${ports.quorum}:${ports.election}` });
    }
    return use(servers);
  });

describe("a target without a realm is in the realm of its host", () => {
  const mapHosts = () => ({
    KRB5_CONFIG: writeFile(
      readFileSync(kdc.configFile, "utf8").replace(
        "default_realm = ZOON.TEST",
        "default_realm = OTHER.TEST",
      ) +
        "[domain_realm]\nlocalhost = ZOON.TEST\nelsewhere = OTHER.TEST\n",
    ),
  });

  test("for a shell, unless it names a realm", async () => {
    await using server = await start("zookeeper/localhost@ZOON.TEST");
    const target = (name: string) => `-Dzookeeper.server.principal=zookeeper/${name}`;
    for (const flags of ["", target("localhost"), target("localhost@ZOON.TEST")]) {
      expect(await whoAmI(server, flags, mapHosts())).toMatch(accepted);
    }
    expect(await whoAmI(server, target("elsewhere@ZOON.TEST"), mapHosts()))
      .toContain("Server zookeeper/elsewhere@ZOON.TEST not found");
  });

  test("for servers", async () => {
    Object.assign(process.env, mapHosts());
    await withMembers((servers) => servers.start());
  });
});

test.each(["docker-entrypoint.sh", "run.sh"])(
  "a server gets tickets under the name %s",
  (name) =>
    withMembers(async (servers) => {
      const link = join(makeTempDir(), name);
      symlinkSync(zoonBinary, link);
      const { zooCfg } = servers.member(1);
      await using server = startProcess([link, "zkServer.sh", "start-foreground", zooCfg], {
        env: { ...kdc.env, ZOO_CONF_DIR: join(zooCfg, ".."), ZOO_LOG_LEVEL: "DEBUG" },
      });
      const [result] = await server.until(
        "a ticket",
        () => /\w+ \w+ (a|a new) Kerberos ticket/.exec(server.out + server.err) ?? undefined,
      );
      expect(result).toEndWith("Got a Kerberos ticket");
    }),
);

describe("upgrade-check", () => {
  async function check(cfg: Record<string, string>, flags = ""): Promise<string> {
    const dataDir = makeTempDir();
    writeFileSync(join(dataDir, "myid"), "1");
    const zooCfg = writeFile(formatZooCfg({ dataDir, clientPort: "2181", ...cfg }));
    const { code, out, err } = await runZoon(["upgrade-check", zooCfg], {
      env: { ...kdc.env, SERVER_JVMFLAGS: flags },
    });
    return `${code} ${out}${err}`;
  }
  const serverWith = (principal: string) => ({ [jaasKey]: writeFile(kdc.section("Server", principal)) });

  test("refuses aliases in server.N that Apache would canonicalize", async () => {
    const sections = ["QuorumServer", "QuorumLearner"].map((name) => kdc.section(name, "web/localhost"));
    const members = (host: string, canonicalizes: string) => ({
      [jaasKey]: writeFile(sections.join("")),
      initLimit: "10",
      syncLimit: "5",
      ...Object.fromEntries([1, 2, 3].map((id) => [`server.${id}`, `${host}:288${id}:388${id}`])),
      "quorum.auth.enableSasl": "true",
      "quorum.auth.learnerRequireSasl": "true",
      "kerberos.canonicalizeHostNames": canonicalizes,
    });
    expect(await check(members("127.0.0.1", "true"))).toMatch(/^1 [^]*127.0.0.1 in server.N to localhost/);
    expect(await check(members("localhost", "true"))).toMatch(/^0 /);
    expect(await check(members("127.0.0.1", "false"))).toMatch(/^0 /);
  });

  test("refuses a principal without a host for logins to other servers", async () => {
    const members = (learner: string) => ({
      ...makeMemberCfg(learner),
      initLimit: "10",
      syncLimit: "5",
      ...Object.fromEntries([1, 2, 3].map((id) => [`server.${id}`, `127.0.0.1:288${id}:388${id}`])),
    });
    for (const learner of ["zk@ZOON.TEST", "zk"]) {
      expect(await check(members(learner))).toMatch(new RegExp(`^1 [^]*${learner}, which has no host`));
    }
    for (const learner of [quorum, "zkquorum/localhost"]) {
      expect(await check(members(learner))).toMatch(/^0 /);
    }
    const noLogins = { "quorum.auth.learnerRequireSasl": "false", "quorum.auth.serverRequireSasl": "false" };
    expect(await check({ ...members("zk"), ...noLogins })).toMatch(/^0 /);
  });

  test("refuses a key that the server could not open", async () => {
    expect(await check(serverWith("zookeeper/localhost"))).toMatch(/^0 /);
    expect(await check(serverWith("zookeeper/other"))).toMatch(/^1 [^]*principal zookeeper\/other in /);
  });

  test("refuses a flag for Kerberos that Zoon ignores, if the server uses Kerberos", async () => {
    const flag = "-Djava.security.krb5.kdc=kdc.example";
    expect(await check(serverWith("zookeeper/localhost"), flag)).toMatch(/^1 [^]*java.security.krb5.kdc/);
    expect(await check({}, flag)).toMatch(/^0 [^]*What changes:[^]*java.security.krb5.kdc/);
  });

  test("and the log say so if Apache would shorten the names of another realm", async () => {
    const env = {
      KRB5_CONFIG: writeFile("[libdefaults]\ndefault_realm = OTHER.TEST\ndns_lookup_kdc = false\n"),
    };
    const principal = "zookeeper/localhost@ZOON.TEST";
    await using server = await start(principal, { cfg: shortNames, env });
    const seen = /default_realm[^]*ZOON.TEST[^]*OTHER.TEST/;
    expect(server.log()).toMatch(seen);
    const { code, out } = await runZoon(["upgrade-check", join(server.dataDir, "zoo.cfg")], { env });
    expect({ code, out }).toEqual({ code: 1, out: expect.stringMatching(seen) });
  });
});
