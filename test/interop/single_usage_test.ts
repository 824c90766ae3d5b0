/**
 * Certificates with a single usage, as public authorities issue them: servers have one to accept connections
 * and another to open them, from different authorities. Apache reads the keys for that from 3.10 on.
 */
import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { runProcessSync } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { expectSameTrees, writeSome } from "./ensemble_checks.ts";
import { target } from "./target.ts";

const directory = makeTempDir();
const pathOf = (name: string) => join(directory, name);
const textOf = (name: string) => readFileSync(pathOf(name), "utf8");
const openssl = (line: string) =>
  runProcessSync(["openssl", ...line.split(" ")], { cwd: directory, mustSucceed: true });

/** Writes NAME.key, NAME.crt, and NAME.pem with both. Without a signer it is an authority. */
function issue(name: string, signer?: { authority: string; usage: string }): void {
  const signed = signer === undefined ? "" : ` -CA ${signer.authority}.crt -CAkey ${signer.authority}.key` +
    ` -addext extendedKeyUsage=${signer.usage} -addext basicConstraints=CA:FALSE` +
    " -addext subjectAltName=DNS:localhost,IP:127.0.0.1";
  const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout ${name}.key`;
  openssl(`req -x509 ${key} -subj /CN=${name} -days 90 -out ${name}.crt${signed}`);
  writeFileSync(pathOf(`${name}.pem`), textOf(`${name}.key`) + textOf(`${name}.crt`));
}

issue("for-servers");
issue("for-clients");
issue("server", { authority: "for-servers", usage: "serverAuth" });
issue("client", { authority: "for-clients", usage: "clientAuth" });
issue("other-authority", { authority: "for-servers", usage: "clientAuth" });
issue("other-usage", { authority: "for-clients", usage: "serverAuth" });
openssl("pkcs12 -export -in client.pem -out client.p12 -passout pass:secret");

const stores = (prefix: string) => ({
  [`${prefix}.keyStore.location`]: pathOf("server.pem"),
  [`${prefix}.trustStore.location`]: pathOf("for-servers.crt"),
  [`${prefix}.trustStore.type`]: "PEM",
  [`${prefix}.client.keyStore.location`]: pathOf("client.p12"),
  [`${prefix}.client.keyStore.password`]: "secret",
  [`${prefix}.server.trustStore.location`]: pathOf("for-clients.crt"),
  [`${prefix}.server.trustStore.type`]: "PEM",
});

/** @returns True if the server answers a client with this certificate. */
function getsIn(port: number, name: string): Promise<boolean> {
  const files = { ca: textOf("for-servers.crt"), cert: textOf(`${name}.crt`), key: textOf(`${name}.key`) };
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port, ...files }, () => socket.write("srvr"));
    socket.on("data", () => resolve(true)).on("error", () => {}).on("close", () => resolve(false));
  });
}

test("Apache 3.10 and Zoon follow each other, and let in the same clients", async () => {
  const cfg = { sslQuorum: "true", ...stores("ssl.quorum"), ...stores("ssl") };
  await withEnsemble([target, "apache-3.10", target], { cfg }, async (servers) => {
    const ports = [await freePort(), await freePort(), await freePort()];
    servers.members.forEach((member, at) => member.configure({ secureClientPort: String(ports[at]) }));
    await startLedBy(servers, 2, [1, 2]);
    await servers.start(3);
    for (const port of ports.slice(0, 2)) {
      const names = ["client", "other-authority", "other-usage"];
      expect(await Promise.all(names.map((name) => getsIn(port, name)))).toEqual([true, false, false]);
    }
    await servers.member(2).kill();
    await servers.settled();
    await servers.start(2);
    await writeSome(servers.member(2), 5);
    await expectSameTrees(servers);
    expect(servers.member(1).log()).not.toMatch(/may refuse|not keys|may differ/);
  });
});
