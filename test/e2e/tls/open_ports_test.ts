/**
 * Which ports of a server with TLS answer without a certificate. `secure_test.ts` has those between servers.
 */
import { join } from "node:path";
import { expect, test } from "bun:test";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { runZoon, startZoon } from "../../kit/processes/zoon.ts";

test.skipIf(process.platform !== "linux")(
  "status, asked at the port for TLS, finds the other ports of the server",
  async () => {
    const directory = makeTempPath();
    await runZoon(["certificates", directory, "127.0.0.2"]);
    const [ca, own, client] = ["ca", "127.0.0.2", "client"].map((name) => join(directory, `${name}.pem`));
    const [plain, secure, http] = await Promise.all([freePort(), freePort(), freePort()]);
    const settings = {
      "secureClientPort": secure,
      "secureClientPortAddress": "127.0.0.2",
      "ssl.keyStore.location": own,
      "ssl.trustStore.location": ca,
      "ssl.clientAuth": "want",
      "admin.serverPort": http,
      "admin.commandURL": "/moved",
    };
    const server = await startServer({
      cfg: null,
      flags: [
        ...["--client-port", String(plain), "--client-address", "127.0.0.2"],
        ...Object.entries(settings).flatMap(([key, value]) => ["--set", `${key}=${value}`]),
      ],
    });
    const status = startZoon(["status", "--json", "--ca", ca, "--cert", client, "-s", `127.0.0.2:${secure}`]);
    await status.ended;
    expect(JSON.parse(status.out).openPorts).toMatchObject([
      { kind: "client", port: secure, open: "without a certificate" },
      { kind: "client", port: plain, open: "without TLS" },
      { kind: "HTTP", port: http, open: "without TLS" },
    ]);
    await server.stop();
  },
);
