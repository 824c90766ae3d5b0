/**
 * Tables that say what each key of zoo.cfg does to a running server.
 *
 * A scene starts servers from a zoo.cfg, and returns what it sees. Each row plays its scene twice, with its
 * key and without it. So no row can pass if the server ignores the key.
 */
import { expect } from "bun:test";
import { root } from "../../../packaging/repository.ts";
import { type KnownKey, knownKeys } from "../../../src/config/keys.ts";

/** The keys that Zoon neither ignores nor refuses. */
export const workingKeys: readonly KnownKey[] = (Object.keys(knownKeys) as KnownKey[])
  .filter((key) => !("isOnlyInApache" in knownKeys[key] || "refusal" in knownKeys[key]));

/** The lines of a zoo.cfg. An empty value leaves a line out. */
export type Lines = Readonly<Partial<Record<KnownKey | `server.${number}`, string>>>;

export type Scene = (lines: Lines) => unknown;

/** @param beside Other lines that only this row needs. */
type Row = readonly [key: KnownKey, value: string, withKey: unknown, withoutKey: unknown, beside?: Lines];

export interface KeyEffect {
  readonly key: KnownKey;
  readonly title: string;
  /** Set if this machine lacks something that the scene needs. */
  readonly cannotRun?: true;
  /** @throws If the scene shows something else than the row says. */
  check(): Promise<void>;
}

/**
 * @param subject What the scene returns, for the titles.
 * @param shared The lines that all rows need.
 */
export function defineEffects(
  subject: string,
  shared: Lines,
  scene: Scene,
  rows: readonly Row[],
): KeyEffect[] {
  const play = (lines: Lines) => Promise.try(scene, lines).catch((error) => `failed: ${error}`);
  return rows.map(([key, value, withKey, withoutKey, beside]) => ({
    key,
    title: [`${key}=${value.replace(root, "")} decides ${subject}`, ...Object.keys(beside ?? {})].join(
      ", with ",
    ),
    async check() {
      expect(await play({ ...shared, ...beside, [key]: value })).toEqual(withKey);
      const dropped = await play({ ...shared, ...beside, [key]: "" });
      expect(dropped).toEqual(withoutKey);
      expect(dropped).not.toEqual(withKey);
    },
  }));
}

/** @returns The same effects. They are skipped unless the machine has what they need. */
export function requiring(isThere: boolean, effects: readonly KeyEffect[]): KeyEffect[] {
  return effects.map((effect) => isThere ? effect : { ...effect, cannotRun: true });
}

/** Matches the outcome of a scene that throws, as it does if its server does not start. */
export function failsWith(message: RegExp): unknown {
  return expect.stringMatching(new RegExp(`^failed: .*${message.source}`, "s"));
}
