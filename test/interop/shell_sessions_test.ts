/** The shell's `sessions`, and `zoon status --all`, with Apache's servers. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { connect } from "../../mod.ts";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { alike, withEnsemble } from "../kit/processes/ensemble.ts";
import { startServer } from "../kit/processes/server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { testSessions } from "../kit/sessions_suite.ts";

testSessions("apache-3.4");
testSessions("apache-3.9");

test("over TLS, Apache lists no client of its plain port, and sessions says so", async () => {
  const certs = makeTempDir();
  await runZoon(["certificates", certs, "127.0.0.1"], { mustSucceed: true });
  const port = await freePort();
  await using server = await startServer({
    flavor: "apache-3.9",
    cfg: {
      "4lw.commands.whitelist": "cons",
      secureClientPort: `${port}`,
      serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
      "ssl.keyStore.location": join(certs, "127.0.0.1.pem"),
      "ssl.trustStore.location": join(certs, "ca.pem"),
    },
  });
  const tls = ["--ca", join(certs, "ca.pem"), "--cert", join(certs, "client.pem")];
  const list = () => runZoon(["shell", "-s", `127.0.0.1:${port}`, ...tls, "sessions"]);
  expect(await list()).toMatchObject({
    code: 0,
    err: "",
    out: expect.stringMatching(/^0x.*\(this shell\)\n$/),
  });
  await using _ = await connect(server.address);
  expect(await list()).toMatchObject({ code: 1, err: expect.stringContaining("also ask its other port") });
});

test("status --all works with Apache's default whitelist", () =>
  withEnsemble(alike("apache-3.9"), { cfg: { "4lw.commands.whitelist": "srvr" } }, async (ensemble) => {
    const status = async () =>
      (await runZoon(["status", "--all", "--timeout", "30s", "-s", ensemble.connectString])).code;
    await ensemble.start(2, 3);
    expect(await status()).toBe(1);
    await ensemble.start(1, 2, 3);
    expect(await status()).toBe(0);
  }));
