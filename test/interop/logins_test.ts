/**
 * All clients by all methods: without TLS, by TLS with and without a certificate, with a password, by
 * Kerberos.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { AuthFailedError, type ClientOptions, connect, Perms } from "../../mod.ts";
import { type Finished, runProcess } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { ensureApache } from "./apache_install.ts";
import { goProgram, javaProgram, pythonProgram } from "./client_programs.ts";
import {
  type LoginFiles,
  type LoginServers,
  startLoginServers,
  subject,
  type Way,
  writeLoginFiles,
} from "./login_servers.ts";
import { locateStore } from "../kit/tls/tls_stores.ts";
import { ensureCurator59, ensureKazoo211 } from "./recipe_clients.ts";
import { expectFailure, failure } from "../kit/failure.ts";

/** What the server knows of a client that connects this way, apart from its address. */
const idsOf: Record<Way, readonly string[] | "refused"> = {
  plain: [],
  tls: [],
  certificate: [`x509:${subject}`],
  password: ["sasl:bob"],
  wrong: "refused",
  both: ["sasl:bob", `x509:${subject}`],
  kerberos: ["sasl:ada"],
};
const allWays = Object.keys(idsOf) as Way[];

const directory = makeTempDir();
const pem = (name: string) => readFileSync(locateStore(name), "utf8");
let files: LoginFiles;
let zoon: LoginServers;
let apache: LoginServers;

beforeAll(async () => {
  files = await writeLoginFiles(directory);
  [zoon, apache] = await Promise.all([startLoginServers("Zoon", files), startLoginServers("Apache", files)]);
});
afterAll(async () => {
  await Promise.all([zoon?.stop(), apache?.stop()]);
  await files?.kdc[Symbol.asyncDispose]();
});

const addressFor = (way: Way) => way === "kerberos" ? zoon.kerberos : zoon.passwords;

/**
 * Checks what a program printed: lines "WAY ID…" and "WAY failed: why", with the client's name in front if
 * there are several.
 */
function expectIds({ out, err }: Finished, expected: Partial<typeof idsOf>, client = ""): void {
  const lines = out.split("\n").filter((line) => line !== "" && line.startsWith(client));
  const known = lines.map((line) => {
    const [way, ...ids] = line.slice(client.length).trim().split(" ");
    const proved = ids.filter((id) => id !== "" && id !== "nobody" && !id.startsWith("ip:"));
    return [way, ids[0] === "failed:" ? "refused" : proved.sort()];
  });
  expect(Object.fromEntries(known), out + err).toEqual(expected);
}

describe("at Zoon", () => {
  const runJava = async (runsWith: string, clients: readonly string[]) => {
    const [java, ...words] = javaProgram("Logins", ensureCurator59(), { runsWith });
    const flags = [
      `-Djava.security.auth.login.config=${files.kerberosJaas}`,
      `-Djava.security.krb5.conf=${files.kdc.configFile}`,
      // From 3.9.4 on clients do without DIGEST-MD5 otherwise.
      "-Dzookeeper.fips-mode=false",
    ];
    const args = clients.flatMap((client) =>
      allWays.flatMap((way) => [client, addressFor(way), files.properties(way)])
    );
    const output = await runProcess([java, ...flags, ...words, ...args]);
    for (const client of clients) expectIds(output, idsOf, client);
  };

  test(
    "Apache's client 3.10 and its shell",
    () => runJava(ensureApache("3.10").classpath, ["client", "shell"]),
  );
  test(
    "Apache's client 3.8",
    () => runJava(ensureApache("3.8").classpath, ["client"]),
  );
  test("Curator 5.9", () => runJava(ensureCurator59(), ["curator"]));

  test("kazoo 2.11", async () => {
    const tls = { use_ssl: true, ca: locateStore("ca.pem") };
    const identity = { ...tls, certfile: locateStore("client.pem"), keyfile: locateStore("client.pem") };
    const user = (password: string) => ({
      sasl_options: { mechanism: "DIGEST-MD5", username: "bob", password },
    });
    const options: Record<Way, object> = {
      plain: {},
      tls,
      certificate: identity,
      password: user("bob secret"),
      wrong: user("guess"),
      both: { ...identity, ...user("bob secret") },
      kerberos: { sasl_options: { mechanism: "GSSAPI", principal: "ada@ZOON.TEST" } },
    };
    const ways = Object.fromEntries(allWays.map((way) => [way, { hosts: addressFor(way), ...options[way] }]));
    const env = { ...files.kdc.env, PYTHONPATH: ensureKazoo211(), KRB5_CLIENT_KTNAME: files.kdc.keyTab };
    const output = await runProcess([...pythonProgram("logins.py"), JSON.stringify(ways)], {
      env: { ...env, KRB5CCNAME: "MEMORY:ada" },
    });
    expectIds(output, idsOf);
    expect(zoon.log()).toContain("user bob: wrong password");
  });

  test("the Go client, which has no SASL", async () => {
    const args = [zoon.passwords, locateStore("ca.pem"), locateStore("client.pem")];
    const { plain, tls, certificate } = idsOf;
    expectIds(await runProcess([...goProgram(), ...args]), { plain, tls, certificate });
  });
});

const bob = { username: "bob", password: "bob secret" };

describe.each([["Zoon", () => zoon], ["Apache", () => apache]])("Zoon's client at %s", (_name, servers) => {
  const tls = { ca: pem("ca.pem") };
  const identity = { ...tls, cert: pem("client.pem"), key: pem("client.pem") };
  const options: Record<Exclude<Way, "kerberos" | "wrong">, ClientOptions> = {
    plain: {},
    tls: { tls },
    certificate: { tls: identity },
    password: { sasl: bob },
    both: { tls: identity, sasl: bob },
  };

  test.each(Object.entries(options))("%s", async (way, how) => {
    await using zk = await connect(servers().passwords, how);
    const ids = (await zk.whoAmI()).map(({ scheme, user }) => `${scheme}:${user}`);
    expect(ids.filter((id) => !id.startsWith("ip:")).sort()).toEqual([...idsOf[way as Way]]);
  });

  test("a name that fits Latin-1 logs in with a password that does not", async () => {
    await using zk = await connect(servers().passwords, { sasl: { username: "zoë", password: "5€" } });
    expect((await zk.whoAmI()).map(({ scheme, user }) => `${scheme}:${user}`)).toContain("sasl:zoë");
  });

  test("only its user or certificate can read a protected znode", async () => {
    await using owner = await connect(servers().passwords, { tls: identity, sasl: bob });
    await using eve = await connect(servers().passwords, {
      sasl: { username: "eve", password: "eve secret" },
    });
    for (const [scheme, id] of [["sasl", "bob"], ["x509", subject]]) {
      await owner.create(`/${scheme}`, "mine", { acl: [{ perms: Perms.all, scheme, id }] });
      await expectFailure(eve.getData(`/${scheme}`), "getData");
      expect((await owner.getData(`/${scheme}`)).text).toBe("mine");
    }
  });

  test("a wrong password and an unknown authority end it with a reason", async () => {
    const failed = connect(servers().passwords, { sasl: { ...bob, password: "wrong" } });
    expect(await failure(failed)).toBeInstanceOf(AuthFailedError);
    await expectFailure(failed, /refused the login \(DIGEST-MD5, user "bob"/);
    // On a busy machine, the time may be over before the first handshake is.
    await until("the certificate to be refused", async () => {
      const foreign = { tls: { ca: pem("foreign.pem") }, connectTimeoutMs: 1_000 };
      return (await failure(connect(servers().passwords, foreign))).message.includes("not trusted");
    });
  });

  test("the shell and the bench, with the JAAS file of Apache's clients", async () => {
    const { passwords, kerberos } = servers();
    const env = files.kdc.env;
    const output = async (args: string[], more: Record<string, string> = {}) => {
      const { code, out, err } = await runZoon(args, { env: { ...env, ...more } });
      return `${code} ${out}${err}`;
    };
    const whoAmI = (address: string, ...flags: string[]) => ["shell", "-s", address, ...flags, "whoami"];
    const bench = ["--ops", "30", "--warmup", "1ms", "--connections", "3", "--json"];
    const [byKerberos, byFlag, byJaas, byBench, anonymous] = await Promise.all([
      output(whoAmI(kerberos, "--jaas", files.kerberosJaas)),
      output(whoAmI(passwords, "--auth", "sasl:bob:bob secret")),
      output(whoAmI(passwords), { ZOON_JAAS: files.passwordJaas }),
      output(["bench", "-s", kerberos, ...bench], { ZOON_JAAS: files.kerberosJaas }),
      output(whoAmI(kerberos)),
    ]);
    expect(byKerberos).toMatch(/^0 [^]*sasl: ada\n/);
    expect(byFlag).toMatch(/^0 [^]*sasl: bob\n/);
    expect(byJaas).toMatch(/^0 [^]*sasl: bob\n/);
    expect(byBench).toMatch(/^0 [^]*"errors":(0|\{\})/);
    expect(anonymous).toMatch(/^1 /);
  });
});

test("if Kerberos fails, the client and the server's start give the reason", async () => {
  const { env, keyTab } = files.kdc;
  const shell = async (...flags: string[]) => {
    const { code, err } = await runZoon(["shell", ...flags, "whoami"], { env });
    expect(code).toBe(1);
    return err;
  };
  const byAddress = zoon.kerberos.replace("localhost", "127.0.0.1");
  expect(await shell("-s", byAddress, "--jaas", files.kerberosJaas)).toContain(
    "Server zookeeper/127.0.0.1@ZOON.TEST not found in Kerberos database",
  );
  expect(await shell("-s", zoon.kerberos, "--auth", "sasl:bob:secret")).toContain("refused the login");
  expect(zoon.log()).toContain("where Kerberos is expected");

  const [config, jaas] = [join(directory, "other.cfg"), join(directory, "other.conf")];
  writeFileSync(
    jaas,
    `Server { Krb5LoginModule required useKeyTab=true keyTab="${keyTab}" principal="zookeeper/other"; };`,
  );
  writeFileSync(
    config,
    `dataDir=${directory}/other\nclientPort=0\njava.security.auth.login.config=${jaas}\n`,
  );
  const { code, err } = await runZoon(["server", config], { env });
  expect(code).toBe(1);
  expect(err).toContain("cannot enable Kerberos authentication: principal zookeeper/other in ");
});
