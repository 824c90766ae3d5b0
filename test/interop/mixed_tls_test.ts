/**
 * Zoon and Apache ZooKeeper in one ensemble, while its servers change to TLS between each other
 * (`sslQuorum`), and afterwards.
 */
import { expect, test } from "bun:test";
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
