import { type KeeperFeature, keeperFeatureNames } from "../base/keeper_feature_names.ts";

/** The properties of a server that decide which Keeper features it has. */
export interface KeeperAbilities {
  /** Clients may create TTL znodes. */
  readonly createsTtl: boolean;
  /**
   * False if the leader does not know the writes of ClickHouse Keeper. All but checkStat can be translated
   * for it.
   */
  readonly takesKeeperWrites: boolean;
  /** Features that `keeper.disabledFeatures` turns off. */
  readonly disabled?: readonly KeeperFeature[];
}

/**
 * Features that not every server has. ClickHouse uses only those that its server shows, and does without the
 * others.
 */
const conditions: Partial<Record<KeeperFeature, (server: KeeperAbilities) => boolean>> = {
  check_stat: (server) => server.takesKeeperWrites,
  create_ttl: (server) => server.createsTtl,
  // Always off: ClickHouse would apply /keeper/max_request_size to its reads too, which may be far larger.
  max_request_size: () => false,
  list_with_options: () => false,
};

function has(server: KeeperAbilities, name: KeeperFeature): boolean {
  return (conditions[name]?.(server) ?? true) && server.disabled?.includes(name) !== true;
}

/** @returns Each feature's name, and whether this server has the feature. */
export function keeperFeatures(server: KeeperAbilities): [name: string, isOn: boolean][] {
  return keeperFeatureNames.map((name) => [name, has(server, name)]);
}

/**
 * @returns The API version, which ClickHouse before 23.6 reads instead of feature flags (KeeperApiVersion).
 */
export function computeKeeperApiVersion(
  features: readonly (readonly [name: string, isOn: boolean])[],
): number {
  const isOn = (wanted: KeeperFeature) => features.some(([name, isOn]) => name === wanted && isOn);
  return !isOn("filtered_list") ? 0 : isOn("multi_read") ? 2 : 1;
}

/**
 * @returns The data of /keeper/feature_flags: a bit for each feature, the highest bit of the first byte
 *   first.
 */
export function encodeKeeperFeatures(server: KeeperAbilities): Uint8Array {
  const bytes = new Uint8Array(Math.ceil(keeperFeatureNames.length / 8));
  for (const [index, name] of keeperFeatureNames.entries()) {
    if (has(server, name)) bytes[index >> 3] |= 0x80 >> (index & 7);
  }
  return bytes;
}

/** @returns The names of the features that a server shows in /keeper/feature_flags. */
export function decodeKeeperFeatures(bytes: Uint8Array): Set<string> {
  const isOn = (index: number) => ((bytes[index >> 3] ?? 0) & (0x80 >> (index & 7))) !== 0;
  return new Set(keeperFeatureNames.filter((_name, index) => isOn(index)));
}

/**
 * What ClickHouse reads when it connects. Each server makes up these znodes, so that no client can create
 * them. (Real ones may have come from ClickHouse Keeper, with a copy of its tree.)
 */
export const keeperPaths: ReadonlySet<string> = new Set([
  "/keeper/feature_flags",
  "/keeper/api_version",
  "/keeper/max_request_size",
  "/keeper/availability_zone",
]);
