import type { TreeConfig } from "../config/server_config.ts";
import type { DataTree } from "../tree/data_tree.ts";

/** True if clients may create TTL znodes; see `TtlCreation`. */
export function allowsTtlCreation({ ttlCreation }: TreeConfig, tree: DataTree): boolean {
  return ttlCreation === "configured" || ttlCreation === "without zoo.cfg" ||
    (ttlCreation === "where some exist" && tree.hasTtlZnodes);
}
