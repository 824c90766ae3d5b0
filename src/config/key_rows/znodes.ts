import { defineSetting, markJavaOnly } from "../key_row.ts";
import { flag, javaInteger, javaLong, ms, size } from "../values.ts";

/** Keys for the tree and its limits. */
export const znodeKeys = {
  extendedTypesEnabled: defineSetting(flag, {
    defaultText: "off; on for a standalone server without a `zoo.cfg`, or with TTL znodes",
    about: "allow TTL znodes",
  }),
  emulate353TTLNodes: defineSetting(flag, {
    default: false,
    about: "also read TTLs as ZooKeeper 3.5.3 wrote them. It needs server ids below 128, or " +
      "ephemeral znodes look like TTL znodes",
  }),
  enforceQuota: defineSetting(flag, {
    default: false,
    about: "refuse writes over a hard quota, and log a warning over a soft one",
  }),
  maxMemoryBytes: defineSetting(size, {
    defaultText: "the memory of the container or machine",
    about:
      "the [memory](../guide/limits.md#memory) that the server divides among its tree and queues. Only " +
      "Zoon has this key",
  }),
  maxTreeBytes: defineSetting(size, {
    defaultText: "derived from the memory",
    about:
      "the leader refuses writes that make [the tree larger](../guide/limits.md#size-of-the-tree) than " +
      "this. Only Zoon has this key",
  }),
  "znode.container.checkIntervalMs": defineSetting(markJavaOnly(javaInteger({ min: 1, unit: ms })), {
    default: 60_000,
    about: "interval between checks for containers and TTL znodes to delete",
  }),
  "znode.container.maxPerMinute": defineSetting(markJavaOnly(javaInteger({ min: 1 })), {
    default: 10_000,
    about: "maximum number of containers and TTL znodes to delete in a minute",
  }),
  "znode.container.maxNeverUsedIntervalMs": defineSetting(markJavaOnly(javaLong({ min: 0, unit: ms })), {
    default: 0,
    about: "a container that never had a child is deleted after this time; 0 is never. " +
      "Apache 3.10 has 5 minutes",
  }),
  "digest.enabled": defineSetting(flag, {
    default: true,
    about: "compare a checksum of the tree with that of each txn",
  }),
  "closeSessionTxn.enabled": defineSetting(flag, {
    default: true,
    about: "list the deleted ephemeral znodes in the txn that ends a session",
  }),
};
