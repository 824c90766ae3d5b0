/** `zoon console --https`: the page over a network, with logins that nobody can read on the way. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { connect, Perms } from "../../../../mod.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon, startZoon } from "../../../kit/processes/zoon.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";

const tls = { ca: readFileSync(locateStore("ca.pem"), "utf8") };

test("the page is served by HTTPS alone, and takes changes", async () => {
  const server = await startServer({ cfg: null });
  const password = makeTempPath();
  await Bun.write(password, "open sesame\n");
  const at = ["-s", `127.0.0.1:${server.port}`];
  const flags = ["--https", locateStore("plain.pem"), "--password-file", password, "--write"];
  const page = startZoon(["console", ...at, ...flags]);
  const [, url] = await page.line(/^(https:\S+)\//);
  expect((await fetch(url, { tls })).status).toBe(401);
  const authorization = `Basic ${Buffer.from("ann:open sesame").toString("base64")}`;
  const text = await (await fetch(url, { tls, headers: { authorization } })).text();
  const [, token] = /name="zoon-token" content="([^"]+)"/.exec(text)!;
  const created = await fetch(`${url}/api/write`, {
    tls,
    method: "POST",
    headers: { authorization, origin: url, "x-zoon-token": token },
    body: JSON.stringify({ op: "create", path: "/by-https", data: "" }),
  });
  expect(created.status).toBe(200);
  expect(
    await fetch(url.replace("https", "http"), { headers: { authorization } }).then(
      () => "answered",
      () => "refused",
    ),
  )
    .toBe("refused");
  await page.stop();
  await server.stop();
});

test("people who log in do not get the rights of the console's own certificate", async () => {
  const certificates = makeTempPath();
  await runZoon(["certificates", certificates, "127.0.0.1", "--client", "page"]);
  const port = String(await freePort());
  const start = (clientAuth: string) => {
    const settings = {
      secureClientPort: port,
      secureClientPortAddress: "127.0.0.1",
      "ssl.keyStore.location": `${certificates}/127.0.0.1.pem`,
      "ssl.trustStore.location": `${certificates}/ca.pem`,
      "ssl.clientAuth": clientAuth,
    };
    return startServer({
      cfg: null,
      flags: Object.entries(settings).flatMap(([key, value]) => ["--set", `${key}=${value}`]),
    });
  };
  const flags = [
    "-s",
    `127.0.0.1:${port}`,
    "--ca",
    `${certificates}/ca.pem`,
    "--cert",
    `${certificates}/page.pem`,
  ];
  let server = await start("want");
  await using ann = await connect(`127.0.0.1:${server.port}`, {
    auth: [{ scheme: "digest", auth: "ann:secret" }],
  });
  await ann.create("/staff", "", { acl: [{ scheme: "auth", id: "", perms: Perms.read }] });
  await ann.create("/of-page", "", { acl: [{ scheme: "x509", id: "CN=page", perms: Perms.all }] });
  const run = startZoon(["console", ...flags, "--login", "/staff"]);
  const [, url] = await run.line(/^(http:\S+)\//);
  const headers = { authorization: `Basic ${Buffer.from("ann:secret").toString("base64")}` };
  expect((await fetch(`${url}/api/znode?path=/staff`, { headers })).status).toBe(200);
  expect((await fetch(`${url}/api/history?path=/of-page`, { headers })).status).not.toBe(200);
  const { isHidden } = await (await fetch(`${url}/api/znode?path=/of-page`, { headers })).json() as {
    isHidden?: boolean;
  };
  expect(isHidden).not.toBe(false);
  await run.stop();
  await server.stop();

  server = await start("need");
  const refused = startZoon(["console", ...flags, "--login", "/staff"]);
  expect((await refused.ended).code).toBe(1);
  expect(refused.err).toContain("connect to a port with ssl.clientAuth=want");
  await server.stop();
});

test("the console in a server with only a TLS port names the variables that it needs", async () => {
  const certificates = makeTempPath();
  await runZoon(["certificates", certificates, "zk1.example"]);
  const cfg = {
    clientPort: "",
    clientPortAddress: "",
    secureClientPort: String(await freePort()),
    secureClientPortAddress: "127.0.0.1",
    "ssl.keyStore.location": `${certificates}/zk1.example.pem`,
    "ssl.trustStore.location": `${certificates}/ca.pem`,
  };
  const [ZOON_CA, ZOON_CERT] = ["ca", "client"].map((name) => `${certificates}/${name}.pem`);
  const advice = "Set ZOON_CA, and ZOON_CERT for a client certificate";
  for (
    const [env, expected] of [
      [{}, advice],
      [{ ZOON_CA }, advice],
      [{ ZOON_CA: `${ZOON_CA}.missing` }, advice],
      [{ ZOON_CA, ZOON_CERT }, '"state":"connected"'],
    ] as const
  ) {
    await using server = await startServer({ cfg, env, flags: ["--console", "0"] });
    const url = await until("the console", () => /Console open address=(http:\S+)\//.exec(server.err)?.[1]);
    let text = "";
    for await (const chunk of (await fetch(`${url}/api/events`)).body!) {
      text += new TextDecoder().decode(chunk);
      if (text.includes(expected) || text.includes("no quorum")) break;
    }
    expect(text).toContain(expected);
    const { err } = await server.stop();
    expect(err.includes("TLS connection refused")).toBe(expected === advice);
  }
});

test("a port that is taken ends the console", async () => {
  const taken = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
  const run = startZoon(["console", "-s", "127.0.0.1:1", "--port", String(taken.port)]);
  expect((await run.ended).code).toBe(1);
  expect(run.err).toContain("choose another with --port");
  taken.stop();
});

test("a file without a key stops the console", async () => {
  const run = startZoon(["console", "-s", "127.0.0.1:1", "--https", locateStore("ca.pem")]);
  expect((await run.ended).code).toBe(2);
  expect(run.err).toContain("ca.pem must have a private key and its certificate");
});
