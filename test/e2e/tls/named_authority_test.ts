/** NODE_TLS_REJECT_UNAUTHORIZED=0 may be set for another tool. A named authority still counts. */
import { afterAll, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { runProcess } from "../../kit/processes/process.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";
import { runZoon } from "../../kit/processes/zoon.ts";

const [port, httpsPort] = [await freePort(), await freePort()];
const keyStore = makeTempPath();
writeFileSync(keyStore, ["plain.pem", "server.pem"].map((name) => readFileSync(locateStore(name))).join(""));
const server = await startServer({
  cfg: {
    secureClientPort: String(port),
    "ssl.keyStore.location": keyStore,
    "ssl.clientAuth": "none",
    "ssl.quorum.keyStore.location": keyStore,
    "ssl.quorum.trustStore.location": locateStore("ca.pem"),
    "admin.enableServer": "true",
    "admin.forceHttps": "true",
    "admin.serverPort": String(httpsPort),
  },
});
afterAll(() => server.stop());

const env = { NODE_TLS_REJECT_UNAUTHORIZED: "0" };
const [right, wrong] = [locateStore("ca.pem"), locateStore("chain_root.pem")];
const run = (words: string, ...flags: string[]) => {
  const [command, ...rest] = words.split(" ");
  return runZoon([command, "-s", `127.0.0.1:${port}`, ...flags, ...rest], { env });
};

test.each(["shell --timeout 1s ls /", "status", "bench --ops 20 --warmup 0s"])(
  "zoon %s checks the server if --ca is given",
  async (words) => {
    expect(await run(words, "--ca", right)).toMatchObject({ code: 0 });
    const { code, out, err } = await run(words, "--ca", wrong);
    expect([code !== 0, out + err]).toEqual([true, expect.stringContaining("not trusted")]);
  },
);

test("backup save -s checks the server if --ca is given", async () => {
  const save = (ca: string) =>
    runZoon(["backup", "save", "-s", `127.0.0.1:${httpsPort}`, "--auth", "digest:super:x", "--ca", ca, "b"], {
      env,
    });
  expect((await save(right)).err).not.toContain("certificate");
  expect((await save(wrong)).err).toContain("certificate");
});

test("the variable holds without --ca, and the command of zoon lock keeps it", async () => {
  expect(await run("shell ls /", "--tls")).toMatchObject({ code: 0 });
  expect(await run("lock /l -- printenv NODE_TLS_REJECT_UNAUTHORIZED", "--ca", right))
    .toMatchObject({ code: 0, out: "0\n" });
});

test("the library checks the server if it has an authority", async () => {
  const script = `
    const { connect } = await import(process.argv[1]);
    const tls = { ca: require("node:fs").readFileSync(process.argv[2], "utf8") };
    await (await connect("127.0.0.1:${port}", { tls, connectTimeoutMs: 1000 })).close();`;
  const connectWith = (ca: string) =>
    runProcess([process.execPath, "-e", script, `${import.meta.dir}/../../../mod.ts`, ca], { env });
  expect(await connectWith(right)).toMatchObject({ code: 0 });
  expect(await connectWith(wrong)).toMatchObject({ code: 1, err: expect.stringContaining("not trusted") });
});
