/**
 * Runs the conformance suite against a follower of a mixed ensemble, whose leader is the other
 * implementation. Long form only.
 */
import { runProcess } from "../kit/processes/process.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { expect, test } from "bun:test";
import { resolve } from "node:path";
import { environment, suiteCfg, suiteJvmProps } from "../conformance/settings.ts";
import { isLong } from "./long.ts";
import { type Member, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { target } from "./target.ts";
import { WireSession } from "../wire/session.ts";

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
  // Its digest of such a txn matches no tree, not even its own. Zoon's follower then counts a mismatch.
  "comes from the opcode",
  // It may check the next write against a quota before it has applied the change of that quota.
  "lifts the quota",
  "quota comes after absence",
];
const notThroughZoon = [
  // Zoon's leader writes a txn for each reconnect: see docs/guide/failover.md.
  "reattaching one is not",
  // Its txn has a plain create, for which an Apache follower gives no Stat: see docs/guide/migrating.md.
  "Stat that create2 answers in a multi",
  "multi answers create with type 1",
];
const notThroughApache38 = [
  // It is the leader that checks the znodes of a quota, and 3.8 does not.
  "take only pairs",
  "root cannot get a quota",
];
/** They count all packets of the server, and so the pings of {@link keepAwake}. */
const notBesidePings = ["count as sent", "crst and srst"];

/**
 * Apache 3.8.0 can sleep through a commit until the next request of any session comes (ZOOKEEPER-4537). Real
 * clients ping, and so end that stall. The suite's sessions must not: some wait for their expiry, and some
 * send half a frame. So one more session pings, until the server ends. Any other server gets no pings, so
 * that a stalled reply fails its test.
 */
async function keepAwake(members: readonly Member[]): Promise<void> {
  for (const member of members) if (member.flavor === "apache-3.8") await WireSession.open(member);
}

function leftOut(judged: Flavor, leader: Flavor): string[] {
  return [
    ...standaloneOnly,
    ...late,
    ...(leader === "zoon" ? notThroughZoon : notThroughApache),
    ...(leader === "apache-3.8" ? notThroughApache38 : []),
    ...(judged === "apache-3.8" ? notBesidePings : []),
  ];
}

const apaches: Flavor[] = ["apache-3.10", "apache-3.9", "apache-3.8"];
const pairs = apaches.flatMap((
  apache,
) => [{ judged: target, leader: apache }, { judged: apache, leader: target }]);

for (const { judged, leader } of pairs) {
  test.skipIf(!isLong)(
    `${judged} conforms as a follower of ${leader}, in the long form`,
    () =>
      withEnsemble([judged, judged, leader], {
        cfg: { ...suiteCfg, ...suiteJvmProps },
      }, async (ensemble) => {
        await startLedBy(ensemble, 3);
        await keepAwake(ensemble.members);
        const member = ensemble.member(1);
        const output = await runProcess(
          [
            process.execPath,
            "test",
            "--only-failures",
            resolve(import.meta.dir, "../conformance"),
            "-t",
            `^(?!.*(${leftOut(judged, leader).join("|")}))`,
          ],
          {
            timeoutMs: 900_000,
            env: {
              [environment.server]: `${member.host}:${member.port}`,
              [environment.flavor]: judged,
              [environment.prepared]: "1",
              NO_COLOR: "1",
            },
          },
        );
        expect(output.code, output.err).toBe(0);
      }),
  );
}
