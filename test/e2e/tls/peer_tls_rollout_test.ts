/** Ensembles whose servers speak TLS to each other, or begin to, as docs/guide/security.md tells it. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { connect, ConnectionLossError } from "../../../mod.ts";
import { alike, createEnsemble } from "../../kit/processes/ensemble.ts";
import { othersThan } from "../../kit/processes/leader_faults.ts";
import { until } from "../../kit/wait.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";

const stores = {
  "ssl.quorum.keyStore.location": locateStore("plain.pem"),
  "ssl.quorum.trustStore.location": locateStore("ca.pem"),
};

test("three rolling restarts turn TLS on, and no write is lost", async () => {
  await using ensemble = await createEnsemble(alike("zoon"), { cfg: stores });
  await ensemble.start();
  await using client = await connect(ensemble.connectString);
  await client.create("/writes");
  const written: string[] = [];
  let isOver = false;
  const writer = (async () => {
    for (let number = 1; !isOver; number++) {
      try {
        await client.create(`/writes/${number}`);
        written.push(String(number));
      } catch (error) {
        // Whether it was written is not known.
        if (!(error instanceof ConnectionLossError)) throw error;
      }
    }
  })();
  const { ids } = ensemble;
  const restart = async (id: number, cfg: Record<string, string>) => {
    await ensemble.member(id).stop();
    ensemble.member(id).configure(cfg);
    await ensemble.start(id);
    const goal = written.length + 20;
    await until("more writes", () => written.length >= goal);
  };
  for (const id of ids) await restart(id, { portUnification: "true" });
  for (const id of ids) await restart(id, { sslQuorum: "true" });
  // The last step is the same for all: nobody connects without TLS any more.
  await restart((await ensemble.settled()).id, { portUnification: "false" });
  isOver = true;
  await writer;
  await client.sync();
  const found = new Set((await client.getChildren("/writes")).children);
  expect(written.filter((name) => !found.has(name))).toEqual([]);
  for (const id of ids) {
    expect(readFileSync(ensemble.member(id).logFile, "utf8")).not.toMatch(
      /TLS connection of another server refused|speaks TLS/,
    );
  }
});

test("a hand-over tries the successor's port, which is no failed handshake", async () => {
  await using ensemble = await createEnsemble(alike("zoon"), { cfg: { ...stores, sslQuorum: "true" } });
  await ensemble.start();
  const leader = await ensemble.settled();
  const successor = await until("another leader", async () => {
    await leader.word("ydld");
    return await ensemble.leader(othersThan(ensemble, leader));
  });
  expect(await successor.word("mntr")).toContain("zk_refused_peers_tls\t0\n");
});
