/** The features of ClickHouse Keeper, in the order of their bits (KeeperFeatureFlags). */
export const keeperFeatureNames = [
  "filtered_list",
  // ClickHouse's form of multiRead.
  "multi_read",
  "check_not_exists",
  "create_if_not_exists",
  "remove_recursive",
  // A multiRead can set watches.
  "multi_watches",
  "check_stat",
  "persistent_watches",
  // The request create2, which returns the Stat.
  "create_with_stats",
  "try_remove",
  "list_with_stat_and_data",
  "get_children_recursive",
  "create_ttl",
  "create_container",
  "max_request_size",
  "list_with_options",
] as const;

export type KeeperFeature = (typeof keeperFeatureNames)[number];
