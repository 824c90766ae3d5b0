import { NodeExistsError, NoNodeError, type Stat, type ZooKeeper } from "../../../mod.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { hasData } from "./has_data.ts";
import { createZnode } from "../create_znode.ts";
import { dataFlags, defineVersionFlag, ifDifferentFlag } from "../operands.ts";
import type { ParentsAhead } from "../script/parents_ahead.ts";
import { type Answer, type Call, defineCommand, type FlagTable } from "../shell_command.ts";
import { formatStat, statToJson } from "../stat_text.ts";

const flags = {
  stat: { short: "s", about: "Print the new Stat" },
  version: defineVersionFlag("its data"),
  parents: { short: "p", about: "Create the znode and its parents if they are missing" },
  ...ifDifferentFlag,
  ...dataFlags,
} as const satisfies FlagTable;

/** @see Apache's SetCommand; the flags may stand before or after, as 3.8 and 3.9 document it differently */
export const setCommand = defineCommand({
  name: "set",
  family: "znodes",
  usage: "path data [-s] [-v version] [-b] [-p] [-f file]",
  about: "Replace a znode's data",
  flags,
  operands: [
    { name: "path", kind: "path" },
    { name: "data", kind: "data" },
  ],
  examples: [
    "set /a hello",
    "set -p /app/config -f config.json",
    'set /a "two words\\n" -v 3',
    "set -p --if-different /app/port 8080",
    "set -b /a AAEC",
  ],
  keeps: "path",
  check({ flags }) {
    if (flags.parents && flags.version !== undefined) {
      throw wrongUsage("-p cannot be combined with -v: a znode that is missing has no version");
    }
  },
  // A bad-version error reports the current version, which pipelined lines could have changed.
  sendsAtOnce: ({ flags }, isPipeline) =>
    !flags["if-different"] && (isPipeline || (!flags.parents && flags.version === undefined)),
  writes: true,
  async run(call, { client, parentsAhead }) {
    const path = call.text(0);
    const { parents, version } = call.flags;
    const same = call.flags["if-different"]
      ? await client.sync(path).then(() => hasData(client, path, call.data))
      : null;
    if (same !== null && [undefined, -1, same.version].includes(version)) {
      return buildAnswer(call, same, false);
    }
    if (!parents) return buildAnswer(call, await client.setData(path, call.data, version));
    const withStat = call.withStat || call.flags.stat;
    if (parentsAhead === null) return buildAnswer(call, await setOrCreate(client, path, call.data, withStat));
    return buildAnswer(call, await setOrCreatePipelined(client, path, call.data, withStat, parentsAhead));
  },
  inTransaction: {
    without: ["parents", "if-different"],
    add: (call, multi) => multi.setData(call.text(0), call.data, call.flags.version),
    answer: (call, result) => buildAnswer(call, (result as { readonly stat: Stat }).stat),
  },
});

/** @param stat Null only if the call neither prints nor keeps it. */
function buildAnswer(call: Call<typeof flags>, stat: Stat | null, changed = true): Answer {
  const path = call.text(0);
  return {
    text: call.flags.stat ? formatStat(stat!) : null,
    json: () => ({ path, ...(call.flags["if-different"] ? { changed } : {}), stat: statToJson(stat!) }),
    value: { data: path, stat },
  };
}

/** Replaces or creates a znode, even while other clients create and delete it. */
async function setOrCreate(
  client: ZooKeeper,
  path: string,
  data: Uint8Array | null,
  withStat: boolean,
): Promise<Stat | null> {
  for (;;) {
    try {
      return await client.setData(path, data);
    } catch (error) {
      if (!(error instanceof NoNodeError)) throw error;
    }
    try {
      return (await createZnode(client, path, data, { parents: true }, withStat)).stat;
    } catch (error) {
      if (!(error instanceof NodeExistsError)) throw error;
    }
  }
}

/** Like {@link setOrCreate}, but pipelines the set and the create. The server refuses one of the two. */
async function setOrCreatePipelined(
  client: ZooKeeper,
  path: string,
  data: Uint8Array | null,
  withStat: boolean,
  parentsAhead: ParentsAhead,
): Promise<Stat | null> {
  const [set, create] = await Promise.allSettled([
    client.setData(path, data),
    parentsAhead.create(client, path, data, {}, withStat),
  ]);
  if (set.status === "fulfilled") return set.value;
  if (create.status === "fulfilled") return create.value.stat;
  // NodeExists means that another client created the znode between the set and the create. Do not retry: that
  // could overwrite what a later line wrote.
  throw set.reason instanceof NoNodeError ? create.reason : set.reason;
}
