/**
 * Runs the conformance suite against a follower of a mixed ensemble, whose leader is the other
 * implementation. Long form only.
 */
import type { Flavor } from "../kit/server.ts";
import { afterEach, expect, test } from "bun:test";
import { resolve } from "node:path";
import { environment, suiteCfg, suiteJvmProps } from "../conformance/settings.ts";
import { runProgram } from "./client_programs.ts";
import { isLong } from "./long.ts";
import { createEnsemble, type Ensemble, startLedByLast } from "../kit/ensemble.ts";
import { target } from "./target.ts";

/** Tests that hold for a standalone server only: of its mode, its configuration and its own sessions. */
const standaloneOnly = [
  "srvr has",
  "stat is srvr",
  "conf has",
  "mntr has",
  "dump lists",
  "/zookeeper/config",
];
/**
 * Left out: a quota takes effect once the leader has applied it, which may be a moment after its followers.
 */
const late = ["hard limit", "limit changed"];
/**
 * Left out with an Apache leader. It hangs for good when a learner forwards a request that it cannot decode,
 * because the error reuses a zxid. Renegotiated session timeouts may also differ.
 */
const notThroughApache = [
  "undecodable",
  "MARSHALLINGERROR",
  "of TTL flags",
  "that are not TTL",
  "timeout is renegotiated",
  // Its digest of such a txn matches no tree, not even its own. Zoon's follower then takes a snapshot.
  "comes from the opcode",
];
/** Zoon's leader writes a txn for each reconnect: see docs/guide/failover.md. */
const notThroughZoon = ["reattaching one is not"];
const notThroughApache38 = [
  // It acknowledges one in a multi and then drops it.
  "create2",
  // It is the leader that checks the znodes of a quota, and 3.8 does not.
  "take only pairs",
  "root cannot get a quota",
];

function leftOut(leader: Flavor): string[] {
  return [
    ...standaloneOnly,
    ...late,
    ...(leader === "zoon" ? notThroughZoon : notThroughApache),
    ...(leader === "apache-3.8" ? notThroughApache38 : []),
  ];
}

let ensemble: Ensemble | undefined;
afterEach(async () => {
  await ensemble?.destroy();
  ensemble = undefined;
});

const apaches: Flavor[] = ["apache-3.10", "apache-3.9", "apache-3.8"];
const pairs = apaches.flatMap((
  apache,
) => [{ judged: target, leader: apache }, { judged: apache, leader: target }]);

for (const { judged, leader } of pairs) {
  test.skipIf(!isLong)(`${judged} conforms as a follower of ${leader}, in the long form`, async () => {
    ensemble = await createEnsemble([judged, judged, leader], {
      cfg: { ...suiteCfg, ...suiteJvmProps, syncLimit: "15" },
    });
    await startLedByLast(ensemble);
    const member = ensemble.member(1);
    const output = await runProgram(
      {
        command: process.execPath,
        args: ["test", "--only-failures", resolve(import.meta.dir, "../conformance")],
      },
      ["-t", `^(?!.*(${leftOut(leader).join("|")}))`],
      {
        limitMs: 900_000,
        env: {
          [environment.server]: `${member.host}:${member.port}`,
          [environment.flavor]: judged,
          [environment.prepared]: "1",
          NO_COLOR: "1",
        },
      },
    );
    if (output.code !== 0) console.error(output.stderr, await ensemble.describe());
    expect(output.code).toBe(0);
  });
}
