/** `zoon health` at a server that has only a TLS port, with certificates as a company issues them. */
import { expect, test } from "bun:test";
import { copyFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { formatZooCfg, startServer } from "../../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { writeKeyStore } from "../../../kit/tls/tls_crowd.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";
import { until } from "../../../kit/wait.ts";
import { patientMs, runZoon } from "../../../kit/processes/zoon.ts";

const refused = "answers, but does not accept the certificate of this check\n";
const patient = ["--timeout", "60s"];

/** Starts the one voter of an ensemble. Its certificate names only the service, and no address. */
async function startSecureServer(
  host: string,
  change: (home: string) => Record<string, string> = () => ({}),
) {
  const home = makeTempDir();
  await runZoon(["certificates", join(home, "clients"), "localhost"], { mustSucceed: true });
  const port = await freePort();
  const cfg = {
    dataDir: home,
    initLimit: "10",
    syncLimit: "5",
    silentLeaderMs: patientMs,
    standaloneEnabled: "false",
    quorumListenOnAllIPs: "true",
    "server.1": `${host}:${await freePort()}:${await freePort()}`,
    "server.2": `127.0.0.2:${await freePort()}:${await freePort()}:observer`,
    secureClientPort: `${port}`,
    "ssl.keyStore.location": locateStore("service.pem"),
    "ssl.trustStore.location": locateStore("service.pem"),
    ...change(home),
  };
  const zooCfg = join(home, "zoo.cfg");
  writeFileSync(zooCfg, formatZooCfg(cfg));
  writeFileSync(join(home, "myid"), "1\n");
  const server = await startServer({ words: [zooCfg] });
  const run = (...words: string[]) => runZoon(words, { env: { ZOO_CONF_DIR: home } });
  return { server, home, port, cfg, zooCfg, run };
}

const otherAuthority = (home: string) => ({ "ssl.trustStore.location": join(home, "clients/ca.pem") });

test.each(["localhost", "0.0.0.0", "[::]", "no-such-host.invalid"])(
  "a server that lists itself as %s is healthy and ready, whatever its certificate names",
  async (host) => {
    const { run, zooCfg, home } = await startSecureServer(host);
    for (const words of [[], ["--ready"], ["--ready", zooCfg]]) {
      expect(await run("health", ...words, ...patient)).toEqual({ code: 0, out: "leader\n", err: "" });
    }
    expect(await run("backup", "save", "--require-serving", zooCfg, join(home, "backup.gz")))
      .toMatchObject({ code: 0 });
  },
);

test.each<[string, (home: string) => Record<string, string>]>([
  ["clients have another authority", otherAuthority],
  ["clients have another authority, with TLS 1.2", (home) => ({
    ...otherAuthority(home),
    "ssl.enabledProtocols": "TLSv1.2",
  })],
  ["the certificate is for servers only", (home) => ({
    ...otherAuthority(home),
    "ssl.keyStore.location": locateStore("for_servers.pem"),
  })],
])("if %s, a server is healthy, and --ready says what it needs", async (_, change) => {
  const { run, cfg, zooCfg, home } = await startSecureServer("localhost", change);
  expect(await run("health", ...patient)).toEqual({ code: 0, out: refused, err: "" });
  expect(await run("health", "--ready", ...patient)).toEqual({
    code: 1,
    out: "",
    err: expect.stringContaining("Name one in zoo.cfg by ssl.client.keyStore.location"),
  });
  expect(await run("zk-server", "status", zooCfg))
    .toMatchObject({ code: 1, out: expect.stringContaining("by ssl.client.keyStore.location") });
  const client = join(home, "clients/client.pem");
  writeFileSync(zooCfg, formatZooCfg({ ...cfg, "ssl.client.keyStore.location": client }));
  expect(await run("health", "--ready", ...patient)).toEqual({ code: 0, out: "leader\n", err: "" });
  expect((await run("zk-server", "status", zooCfg)).out).toEndWith("Mode: leader\n");
});

test("zkServer.sh status blames the variables for TLS if they override a correct zoo.cfg", async () => {
  const { home, zooCfg } = await startSecureServer("localhost", (home) => ({
    ...otherAuthority(home),
    "ssl.keyStore.location": locateStore("plain.pem"),
    "ssl.client.keyStore.location": join(home, "clients/client.pem"),
  }));
  const runStatus = (env: Record<string, string>) => runZoon(["zk-server", "status", zooCfg], { env });
  const correct = { ZOON_CA: locateStore("ca.pem"), ZOON_CERT: join(home, "clients/client.pem") };
  // JVM flags are split at spaces, which the path of a clone may have.
  const ca = join(home, "ca.pem");
  copyFileSync(correct.ZOON_CA, ca);
  const javaFlags = `-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.location=${ca}`;
  const cases: [Record<string, string>, string][] = [
    [{ ZOON_CA: ca }, "does not accept the certificate"],
    [{ ...correct, ZOON_CERT: locateStore("service.pem") }, "does not accept the certificate"],
    [{ CLIENT_JVMFLAGS: javaFlags }, "does not accept the certificate"],
    [{ ...correct, ZOON_CA: join(home, "clients/ca.pem") }, "the TLS handshake of this check fails"],
  ];
  for (const [env, problem] of cases) {
    const { code, out } = await runStatus(env);
    expect(out).toContain(problem);
    expect(out).toEndWith("correct them, or unset them to use zoo.cfg.\n");
    expect(code).toBe(1);
  }
  for (const env of [correct, {}]) expect((await runStatus(env)).out).toEndWith("Mode: leader\n");
});

test.each(["TLSv1.2", "TLSv1.3"])(
  "with %s, a server is healthy if the check cannot read its key",
  async (version) => {
    const key = makeTempPath();
    copyFileSync(locateStore("service.pem"), key);
    const { run } = await startSecureServer(
      "localhost",
      () => ({ "ssl.keyStore.location": key, "ssl.enabledProtocols": version }),
    );
    rmSync(key);
    const err = expect.stringContaining("the server is asked without a certificate");
    expect(await run("health", ...patient)).toEqual({ code: 0, out: refused, err });
    expect(await run("health", "--ready", ...patient)).toEqual({ code: 1, out: "", err });
  },
);

test("with TLS 1.2 and a P-521 key, a server is healthy, and serves the shell", async () => {
  const store = writeKeyStore(makeTempPath(), "P-521");
  const { run, port } = await startSecureServer("localhost", () => ({
    "ssl.enabledProtocols": "TLSv1.2",
    "ssl.keyStore.location": store,
    "ssl.trustStore.location": store,
  }));
  expect(await run("health", ...patient)).toEqual({ code: 0, out: "leader\n", err: "" });
  expect(await run("shell", "-s", `127.0.0.1:${port}`, "--ca", store, "--cert", store, "ls", "/"))
    .toEqual({ code: 0, out: "[zookeeper]\n", err: "" });
});

test("a server whose cipher suites do not fit its key is unhealthy", async () => {
  const { run } = await startSecureServer("localhost", () => ({
    "ssl.enabledProtocols": "TLSv1.2",
    "ssl.ciphersuites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
  }));
  expect(await run("health", ...patient))
    .toEqual({ code: 1, out: "", err: expect.stringContaining("ssl.ciphersuites") });
});

test.each([
  ["expired.pem", "need", "TLSv1.3", refused, "has expired, at 2020-01-02"],
  ["expired.pem", "need", "TLSv1.2", refused, "has expired, at 2020-01-02"],
  ["expired.pem", "none", "TLSv1.3", "leader\n", "has expired, at 2020-01-02"],
  ["not_yet_valid.pem", "none", "TLSv1.2", "leader\n", "is not valid before 2120-01-01"],
])(
  "with %s, clientAuth=%s and %s, a server is healthy with a warning, and not ready",
  async (store, clientAuth, version, out, problem) => {
    const { run } = await startSecureServer("localhost", () => ({
      "ssl.keyStore.location": locateStore(store),
      "ssl.clientAuth": clientAuth,
      "ssl.enabledProtocols": version,
    }));
    const err = expect.stringContaining(`its certificate ${problem}`);
    expect(await run("health", ...patient)).toEqual({ code: 0, out, err });
    expect(await run("health", "--ready", ...patient)).toEqual({ code: 1, out: "", err });
  },
);

test("only health checks the date, in the certificate that the running server shows", async () => {
  const store = makeTempPath();
  copyFileSync(locateStore("expired.pem"), store);
  const { run, zooCfg, home, port, server } = await startSecureServer("localhost", () => ({
    "ssl.keyStore.location": store,
    "ssl.clientAuth": "none",
  }));
  expect(await run("zk-server", "status", zooCfg)).toEqual({
    code: 0,
    out: `Client port found: ${port}. Client address: localhost. Client SSL: true.\nMode: leader\n`,
    err: `Using config: ${zooCfg}\n`,
  });
  expect(await run("backup", "save", "--require-serving", zooCfg, join(home, "backup.gz")))
    .toMatchObject({ code: 0 });
  copyFileSync(locateStore("service.pem"), store);
  await until("a ready server", async () => (await run("health", "--ready", ...patient)).code === 0);
  await server.kill();
  copyFileSync(locateStore("expired.pem"), store);
  expect(await run("health")).toEqual({ code: 1, out: "", err: expect.stringContaining("nothing listens") });
});

test.skipIf(process.platform !== "linux")(
  "status and doctor read the members through a session, whatever the certificate names",
  async () => {
    const { run } = await startSecureServer("localhost", () => ({ "4lw.commands.whitelist": "srvr" }));
    const status = await run("status", ...patient);
    expect(status).toMatchObject({ code: 0, err: "" });
    expect(status.out).toContain("the election port localhost:");
    // The other member's address leads to this server, too. There the name is checked.
    expect(status.out).toMatch(/127\.0\.0\.2:\d+: Hostname\/IP does not match/);
    const doctor = await run("doctor", ...patient);
    expect(doctor.err).toBe("");
    expect(doctor.out).toContain("the election port localhost:");
  },
);

test.skipIf(process.platform === "win32")("a frozen or dead server is unhealthy", async () => {
  const { run, server } = await startSecureServer("localhost", otherAuthority);
  server.signal("SIGSTOP");
  expect(await run("health")).toEqual({ code: 1, out: "", err: expect.stringContaining("frozen") });
  await server.kill();
  expect(await run("health")).toEqual({ code: 1, out: "", err: expect.stringContaining("nothing listens") });
});

test("with -s or a TLS flag, both certificates must be accepted", async () => {
  const { run, home, port } = await startSecureServer("localhost", (home) => ({
    ...otherAuthority(home),
    "ssl.keyStore.location": locateStore("plain.pem"),
  }));
  const client = ["--cert", join(home, "clients/client.pem")];
  const trust = ["--ca", locateStore("ca.pem")];
  expect(await run("health", ...trust, ...client, ...patient)).toMatchObject({ code: 0, out: "leader\n" });
  for (
    const [words, problem] of [
      [["-s", `localhost:${port}`], "speaks TLS at this port"],
      [trust, "this client's certificate"],
      [client, "not trusted"],
    ] as const
  ) {
    expect(await run("health", ...words, ...patient))
      .toEqual({ code: 1, out: "", err: expect.stringContaining(problem) });
  }
  const named = await startSecureServer("localhost");
  const flags = ["--ca", locateStore("service.pem"), "--cert", locateStore("service.pem")];
  expect(await named.run("health", ...flags, ...patient))
    .toEqual({ code: 1, out: "", err: expect.stringContaining("service.example") });
});
