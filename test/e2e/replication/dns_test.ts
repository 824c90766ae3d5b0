/** Real servers with host names and TLS, while their lookups hang or fail. */
import { expect, test } from "bun:test";
import { delayLookups, failLookups, preload, useHostNames } from "../../../bench/sick/machine.ts";
import { alike, createEnsemble } from "../../kit/processes/ensemble.ts";
import { othersThan } from "../../kit/processes/leader_faults.ts";
import { runProcessSync } from "../../kit/processes/process.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";

const cfg = {
  sslQuorum: "true",
  "ssl.quorum.keyStore.location": locateStore("plain.pem"),
  "ssl.quorum.trustStore.location": locateStore("ca.pem"),
  "4lw.commands.whitelist": "srvr",
};

test.if(process.platform === "linux" && Bun.which("cc") !== null)(
  "servers elect a leader without DNS, and the tools name the lookup",
  async () => {
    await using ensemble = await createEnsemble(alike("zoon"), { cfg });
    using _library = preload(ensemble.member(1).home);
    useHostNames(ensemble);
    const leader = await ensemble.start();
    const [failing, hanging] = othersThan(ensemble, leader);
    failLookups([failing]);
    delayLookups([hanging], 600_000);
    await leader.kill();
    await ensemble.settled();
    for (const server of [failing, hanging]) await server.logs(/DNS lookup of a member failed/);
    for (const command of ["status", "doctor"]) {
      const { out } = runProcessSync([leader.binary, command, "-s", ensemble.connectString]);
      const text = out.replace(/\s+/g, " ");
      expect(text).toContain(".test fails: the name service failed (EAI_AGAIN). It uses the last known");
      expect(text).toContain(".test fails: no answer within 2000 ms");
    }
    expect(await hanging.stop()).toBe(true);
  },
);
