/**
 * Zoon and Apache ZooKeeper in one ensemble, while its servers change to TLS between each other
 * (`sslQuorum`), and afterwards.
 */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { hasIpv6 } from "../kit/ipv6.ts";
import { startServer } from "../kit/server.ts";
import { makeTempDir, makeTempPath } from "../kit/temporary.ts";
import { writeKeyStore } from "../kit/tls_crowd.ts";
import { runZoon } from "../kit/zoon.ts";
import { expectSameTrees, writeSome } from "./ensemble_checks.ts";
import { withEnsemble } from "../kit/ensemble.ts";
import { target } from "./target.ts";
import { locateStore } from "../kit/tls_stores.ts";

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

// Java closes a connection that has an IPv6 address as its server name (SNI).
test.skipIf(!hasIpv6)("a member and the bench reach Apache by TLS at an IPv6 address", async () => {
  const store = writeKeyStore(makeTempPath("store.pem"), "P-256");
  const [securePort, ...ports] = await Promise.all(Array.from({ length: 5 }, freePort));
  const start = (id: number, flavor: "zoon" | "apache-3.10", own: Record<string, string> = {}) => {
    const dataDir = makeTempDir();
    writeFileSync(join(dataDir, "myid"), `${id}\n`);
    const cfg = {
      initLimit: "30",
      syncLimit: "30",
      "server.1": `[::1]:${ports[0]}:${ports[1]}`,
      "server.2": `[::1]:${ports[2]}:${ports[3]}`,
      sslQuorum: "true",
      "ssl.quorum.keyStore.location": store,
      "ssl.quorum.trustStore.location": store,
      ...own,
    };
    const properties = flavor === "zoon" ? undefined : { "java.net.preferIPv4Stack": "false" };
    return startServer({ flavor, dataDir, cfg, properties });
  };
  // The server with the higher id dials.
  const servers = await Promise.all([
    start(1, "apache-3.10", {
      serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
      secureClientPort: String(securePort),
      secureClientPortAddress: "::1",
      "ssl.keyStore.location": store,
      "ssl.trustStore.location": store,
    }),
    start(2, "zoon"),
  ]);
  const flags = ["-s", `[::1]:${securePort}`, "--ca", store, "--cert", store];
  const load = ["--connections", "1", "--keys", "1", "--duration", "200ms"];
  expect(await runZoon(["bench", ...flags, ...load])).toMatchObject({ code: 0 });
  await Promise.all(servers.map((server) => server.kill()));
});
