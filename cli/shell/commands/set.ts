import { NodeExistsError, NoNodeError, type Stat } from "../../../mod.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { showText } from "../../lib/kit/text/show.ts";
import type { Call, FlagTable } from "../call/command_syntax.ts";
import { dataFlags, defineVersionFlag, ifDifferentFlag } from "../call/operands.ts";
import { formatStat, statToJson } from "../output/stat_text.ts";
import { createZnode } from "../session/create_znode.ts";
import type { Inheritor } from "../session/parent_acls.ts";
import { type Answer, defineCommand, type Shell } from "../session/shell_command.ts";
import { hasData } from "./has_data.ts";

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
  details: 'If --if-different writes, it prints "Changed PATH" or "Created PATH" on stderr.',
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
  creates: (call) => call.flags.parents ? { path: call.text(0), options: { parents: true } } : null,
  writes: true,
  async run(call, shell) {
    const { client, isPipeline } = shell;
    const path = call.text(0);
    const { parents, version } = call.flags;
    const same = call.flags["if-different"]
      ? await client.sync(path).then(() => hasData(client, path, call.data))
      : null;
    if (same !== null && [undefined, -1, same.version].includes(version)) {
      return buildAnswer(call, { stat: same }, false);
    }
    const written: Written = parents
      ? await (isPipeline ? setOrCreatePipelined : setOrCreate)(call, shell)
      : { stat: await client.setData(path, call.data, version) };
    if (call.flags["if-different"] && !shell.isZkCli) {
      shell.warn(`${written.isCreated ? "Created" : "Changed"} ${showText(path)}`);
    }
    return buildAnswer(call, written);
  },
  inTransaction: {
    without: ["parents", "if-different"],
    add: (call, multi) => void multi.setData(call.text(0), call.data, call.flags.version),
    answer: (call, result) => buildAnswer(call, result as { readonly stat: Stat }),
  },
});

/** The Stat is null only if the call neither prints nor keeps it. */
function buildAnswer(call: Call<typeof flags>, { stat, inherited }: Written, changed = true): Answer {
  const path = call.text(0);
  return {
    text: call.flags.stat ? formatStat(stat!) : null,
    json: () => ({ path, ...(call.flags["if-different"] ? { changed } : {}), stat: statToJson(stat!) }),
    value: { data: path, stat },
    inherited,
  };
}

type Written = Pick<Inheritor, "stat" | "inherited"> & { readonly isCreated?: true };

async function createWithParents(call: Call<typeof flags>, shell: Shell): Promise<Written> {
  const { client, isPipeline } = shell;
  const [path, options, withStat] = [call.text(0), { parents: true }, call.withStat || call.flags.stat];
  const created = shell.isZkCli
    ? await createZnode(client, path, call.data, options, withStat)
    : await shell.parentAcls.create(client, { path, options }, call.data, { withStat, isPipeline });
  return { ...created, isCreated: true };
}

/** Replaces or creates a znode, even while other clients create and delete it. */
async function setOrCreate(call: Call<typeof flags>, shell: Shell): Promise<Written> {
  for (;;) {
    try {
      return { stat: await shell.client.setData(call.text(0), call.data) };
    } catch (error) {
      if (!(error instanceof NoNodeError)) throw error;
    }
    try {
      return await createWithParents(call, shell);
    } catch (error) {
      if (!(error instanceof NodeExistsError)) throw error;
    }
  }
}

/** Like {@link setOrCreate}, but pipelines the set and the create. The server refuses one of the two. */
async function setOrCreatePipelined(call: Call<typeof flags>, shell: Shell): Promise<Written> {
  const [set, create] = await Promise.allSettled([
    shell.client.setData(call.text(0), call.data),
    createWithParents(call, shell),
  ]);
  if (set.status === "fulfilled") return { stat: set.value };
  if (create.status === "fulfilled") return create.value;
  // NodeExists means that another client created the znode between the set and the create. Do not retry: that
  // could overwrite what a later line wrote.
  throw set.reason instanceof NoNodeError ? create.reason : set.reason;
}
