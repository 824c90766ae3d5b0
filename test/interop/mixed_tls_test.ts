/**
 * Zoon and Apache ZooKeeper in one ensemble, while its servers change to TLS between each other
 * (`sslQuorum`), and afterwards.
 */
import { expect, test } from "bun:test";
import { globSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { formatHostAndPort } from "../../src/base/host.ts";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { hasIpv6 } from "../kit/network/ipv6.ts";
import {
  alternativeNames,
  buildCertificate,
  commonName,
  dnsName,
  ipAddress,
} from "../kit/tls/raw_certificate.ts";
import { startServer } from "../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../kit/processes/temporary.ts";
import { writeKeyStore } from "../kit/tls/tls_crowd.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { expectSameTrees, writeSome } from "./ensemble_checks.ts";
import { withEnsemble } from "../kit/processes/ensemble.ts";
import { ensureDebianPackages } from "./install.ts";
import { target } from "./target.ts";
import { locateStore } from "../kit/tls/tls_stores.ts";

test("servers with TLS, without, and with both understand each other", async () => {
  const cfg = {
    portUnification: "true",
    "zookeeper.ssl.quorum.keyStore.location": locateStore("keytool.p12"),
    "zookeeper.ssl.quorum.keyStore.password": "changeit",
    "zookeeper.ssl.quorum.trustStore.location": locateStore("trust.p12"),
    "zookeeper.ssl.quorum.trustStore.password": "changeit",
  };
  await withEnsemble(
    [target, "apache-3.10", target, {
      flavor: "apache-3.10",
      isObserver: true,
    }],
    { cfg },
    async (servers) => {
      // 1 and 2 connect without TLS, 3 and 4 with it.
      await servers.start(1, 2);
      servers.configure({ sslQuorum: "true" });
      await servers.start();
      for (const member of servers.members) await writeSome(member, 5);
      for (const id of [1, 2, 3]) {
        await servers.member(id).kill();
        await writeSome(await servers.settled(), 5);
        await servers.start(id);
        // Nobody but 2 connects without TLS any more, and that one is next.
        servers.configure({ portUnification: "false" });
      }
      await expectSameTrees(servers);

      await servers.member(1).stop();
      servers.configure({ "zookeeper.ssl.quorum.keyStore.location": locateStore("foreign.pem") });
      servers.member(1).start();
      await servers.member(3).logs(/the certificate of CN=Foreign, signed by CN=Foreign, is not valid here/);
      expect(await servers.member(1).mode()).toBeUndefined();
    },
  );
});

/**
 * Starts an ensemble of Apache and Zoon, both at `host`.
 *
 * @returns The servers, and the flags with which a command reaches Apache by TLS.
 */
async function startPairAt(host: string, store: string, env?: Record<string, string>) {
  const [securePort, ...ports] = await Promise.all(Array.from({ length: 5 }, freePort));
  const start = (id: number, flavor: "zoon" | "apache-3.10", own: Record<string, string> = {}) => {
    const dataDir = makeTempDir();
    writeFileSync(join(dataDir, "myid"), `${id}\n`);
    const cfg = {
      initLimit: "30",
      syncLimit: "30",
      "server.1": `${formatHostAndPort(host, ports[0])}:${ports[1]}`,
      "server.2": `${formatHostAndPort(host, ports[2])}:${ports[3]}`,
      sslQuorum: "true",
      "ssl.quorum.keyStore.location": store,
      "ssl.quorum.trustStore.location": store,
      ...own,
    };
    const properties = flavor === "zoon" ? undefined : { "java.net.preferIPv4Stack": "false" };
    return startServer({ flavor, dataDir, cfg, properties, env });
  };
  // The server with the higher id dials.
  const servers = await Promise.all([
    start(1, "apache-3.10", {
      // When Apache dials, its own check of the host refuses an underscore.
      "ssl.quorum.hostnameVerification": String(!host.includes("_")),
      serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
      secureClientPort: String(securePort),
      secureClientPortAddress: host,
      "ssl.keyStore.location": store,
      "ssl.trustStore.location": store,
    }),
    start(2, "zoon"),
  ]);
  return { servers, flags: ["-s", formatHostAndPort(host, securePort), "--ca", store, "--cert", store] };
}

const load = ["--connections", "1", "--keys", "1", "--duration", "200ms"];

// Java closes a connection that has an IPv6 address as its server name (SNI).
test.skipIf(!hasIpv6)("a member and the bench reach Apache by TLS at an IPv6 address", async () => {
  const { servers, flags } = await startPairAt("::1", writeKeyStore(makeTempPath("store.pem"), "P-256"));
  expect(await runZoon(["bench", ...flags, ...load])).toMatchObject({ code: 0 });
  await Promise.all(servers.map((server) => server.kill()));
});

/** @returns A store for a host name, and an environment in which that name resolves. */
function prepareName(name: string) {
  const [store, hosts] = [makeTempPath("store.pem"), makeTempPath("hosts")];
  const { key, cert } = buildCertificate({
    subject: commonName(name),
    extensions: [alternativeNames(dnsName(name), ipAddress(127, 0, 0, 1))],
  });
  writeFileSync(store, key + cert);
  writeFileSync(hosts, `127.0.0.1 localhost ${name} ${hostname()}\n`);
  // This library gives a process a hosts file of its own.
  ensureDebianPackages(["libnss-wrapper"], () => globSync("/usr/lib/*/libnss_wrapper.so").length > 0);
  return { store, env: { LD_PRELOAD: "libnss_wrapper.so", NSS_WRAPPER_HOSTS: hosts } };
}

// It does the same for a name with a final dot.
test("a member, the shell and the bench reach Apache by TLS at a name with a final dot", async () => {
  const { store, env } = prepareName("zk.localhost");
  const { servers, flags } = await startPairAt("zk.localhost.", store, env);
  expect(await runZoon(["shell", ...flags, "ls", "/"], { env })).toMatchObject({ code: 0 });
  expect(await runZoon(["bench", ...flags, ...load], { env })).toMatchObject({ code: 0 });
  await Promise.all(servers.map((server) => server.kill()));
});

test("a member and the bench reach Apache by TLS at a name with an underscore", async () => {
  const { store, env } = prepareName("zk_1.localhost");
  const { servers, flags } = await startPairAt("zk_1.localhost", store, env);
  expect(await runZoon(["bench", ...flags, ...load], { env })).toMatchObject({ code: 0 });
  await Promise.all(servers.map((server) => server.kill()));
});
