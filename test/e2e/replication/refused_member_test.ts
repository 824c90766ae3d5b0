/** Members that refuse each other's certificates or passwords. */
import { expect, test } from "bun:test";
import { quorumSaslCfg } from "../../interop/secured_ensemble.ts";
import { alike, withEnsemble } from "../../kit/processes/ensemble.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";
import { until } from "../../kit/wait.ts";
import { runZoon } from "../../kit/processes/zoon.ts";

test("the log, mntr and status name the certificate, although the first dial failed for another reason", () => {
  const cfg = {
    sslQuorum: "true",
    "ssl.quorum.keyStore.location": locateStore("plain.pem"),
    "ssl.quorum.trustStore.location": locateStore("foreign.pem"),
  };
  const cause = "the certificate of O=Zoon, CN=srv, signed by CN=Test CA, is not valid here";
  return withEnsemble(alike("zoon"), { cfg }, async ({ members: [one, two] }) => {
    one.start();
    await one.logs(/election port server=2 .*ECONNREFUSED/);
    two.start();
    await one.logs(new RegExp(`election port server=2 .*${cause}`));
    await until("advice on the certificate", async () => (await one.metric("waiting_next"))?.includes(cause));
    const { out } = await runZoon(["status", "-s", one.address]);
    expect(out).toContain(`${one.address}: TLS fails with 127.0.0.1: ${cause}`);
    expect(out).not.toContain("firewall");
  });
});

// Between election ports, only the server with the higher id logs in. So server 1 first fails at its leader.
test.each([[1, "election"], [3, "missing servers"]])(
  "server %d has a wrong password, and names the login while it waits for: %s",
  (id, cause) =>
    withEnsemble(alike("zoon"), { cfg: quorumSaslCfg() }, async ({ members }) => {
      const refused = members[id - 1];
      refused.configure(quorumSaslCfg("wrong"));
      for (const member of members) member.start();
      for (const other of members.filter((member) => member !== refused)) {
        await other.serves();
        // The start of a new ensemble needs no repair.
        expect(other.log()).not.toMatch(/all servers here are empty.*repair the logins/);
      }
      const advice = /^zk_waiting_next\trepair the logins between the servers\. This server cannot log in: /m;
      await until(`advice on the login, with the cause ${cause}`, async () => {
        const mntr = await refused.word("mntr");
        return advice.test(mntr) && mntr.includes(`zk_waiting_cause\t${cause}\n`);
      });
    }),
);
