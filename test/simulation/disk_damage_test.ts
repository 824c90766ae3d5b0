import { expect, test } from "bun:test";
import type { TraceEvent } from "../../src/base/trace.ts";
import { Chance } from "../kit/memory/chance.ts";
import { DiskDamage } from "./disk_damage.ts";
import { Stage } from "./scenarios/stage.ts";

/**
 * A server receives a TRUNC and does not report it as done. Its disk is damaged, and it starts with only the
 * txns up to the TRUNC.
 *
 * @returns The properties that this breaks.
 */
function startAfterTrunc({ isCarriedOut }: { isCarriedOut: boolean }): string[] {
  const stage = new Stage();
  const { ensemble } = stage;
  const damage = new DiskDamage(ensemble, new Chance(1));
  const server = stage.start().server(1);
  const client = stage.client(server);
  const log = "/data/version-2/log.100000001";
  const zxid = client.create("/stays");
  stage.settle();
  const truncated = server.disk.bytesOf(log).slice();
  client.create("/goes");
  stage.settle();

  const report = (event: TraceEvent) => ensemble.listeners.forEach((each) => each.onTrace?.(server, event));
  report({ kind: "receive", peer: 3, packet: "TRUNC", zxid });
  server.cutPower("everything");
  if (isCarriedOut) server.disk.put(log, truncated);
  damage.strikeAll(1);
  report({ kind: "load", from: "disk", zxid, digest: 0n, sessions: 1 });
  report({ kind: "state", state: "LOOKING" });
  return ensemble.violations.map(({ property }) => property);
}

test("a TRUNC excuses the txns that it has removed from the files, and a refused one excuses none", () => {
  expect(startAfterTrunc({ isCarriedOut: true })).toEqual([]);
  expect(startAfterTrunc({ isCarriedOut: false })).toEqual(["DamageIsNoticed"]);
});
