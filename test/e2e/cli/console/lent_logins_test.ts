/** A console lends its login to no other user of the machine, unless it was told to. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { connect, Perms } from "../../../../mod.ts";
import { type RunningServer, startServer } from "../../../kit/processes/server.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";
import { until } from "../../../kit/wait.ts";
import { startZoon } from "../../../kit/processes/zoon.ts";

const env = { ZOON_AUTH: "digest:ann:secret" };
let server: RunningServer;

async function createSecret(address: string): Promise<void> {
  await using ann = await connect(address, { auth: [{ scheme: "digest", auth: "ann:secret" }] });
  await ann.create("/secret", "x", { acl: [{ scheme: "auth", id: "", perms: Perms.all }] });
}

async function ask(url: string, path: string, password?: string): Promise<number> {
  const headers = password === undefined ? {} : { authorization: `Basic ${btoa(`:${password}`)}` };
  return (await fetch(`${url}/api/znode?path=${path}`, { headers: headers as Record<string, string> }))
    .status;
}

beforeAll(async () => {
  server = await startServer({ cfg: null, env, flags: ["--console", "0"] });
  await createSecret(server.address);
});
afterAll(() => server.stop());

test("a console with a login makes a password, and prints it", async () => {
  await using run = startZoon(["console", "-s", server.address], { env });
  const [[, url], [, password]] = [await run.line(/^(http:\S+)\//), await run.line(/^Password: (\w{24})$/)];
  expect([await ask(url, "/secret"), await ask(url, "/secret", password)]).toEqual([401, 200]);
});

test.each([
  ["a SASL login", ["--auth", "sasl:ann:secret"]],
  ["a client certificate", ["--ca", locateStore("ca.pem"), "--cert", locateStore("plain.pem")]],
])("so does one with %s", async (_, flags) => {
  await using run = startZoon(["console", "-s", server.address, ...flags]);
  const [, url] = await run.line(/^(http:\S+)\//);
  await run.line(/^Password: /);
  expect(await ask(url, "/")).toBe(401);
});

test("a console without a login needs no password, and one with --password-file makes none", async () => {
  const file = makeTempPath();
  await Bun.write(file, "given");
  for (
    const [flags, password] of [
      [[], undefined],
      [["--auth", env.ZOON_AUTH, "--password-file", file], "given"],
    ] as const
  ) {
    const run = startZoon(["console", "-s", server.address, ...flags]);
    const [, url] = await run.line(/^(http:\S+)\//);
    expect(await ask(url, "/", password)).toBe(200);
    expect((await run.stop()).out).not.toContain("Password");
  }
});

test("the console of a server keeps the login of its environment", async () => {
  const url = await until("the console", () => /Console open address=(http:\S+)\//.exec(server.err)?.[1]);
  expect(await ask(url, "/secret")).toBe(200);
});

test("the console that an ensemble opens by itself has no login", async () => {
  await using run = startZoon(["ensemble", "1", "--base-port", "0", "--data-dir", makeTempPath()], { env });
  const [, hosts] = await run.line(/^ready (\S+)/);
  await createSecret(hosts);
  const url = await until("the console", () => /(http:\/\/127[\d.:]+)\//.exec(run.out + run.err)?.[1]);
  expect([await ask(url, "/"), await ask(url, "/secret")]).toEqual([200, 403]);
});
