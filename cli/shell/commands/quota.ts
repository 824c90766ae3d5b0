import { NoNodeError, type ZooKeeper } from "../../../mod.ts";
import { StatsTrack } from "../../../src/tree/stats_track.ts";
import { CliError, ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { checkPath } from "../../lib/kit/path_check.ts";
import { noRootQuota, quotaLimitsPath, quotaRoot } from "../../lib/kit/reserved_paths.ts";
import {
  checkNoQuotaAbove,
  checkNoQuotaBelow,
  createQuota,
  quotaStatsPath,
  readRecord,
  removeQuotaZnodes,
} from "../../lib/subtrees/quota_znodes.ts";
import type { FlagTable, FlagValues } from "../call/command_syntax.ts";
import { type Answer, defineCommand } from "../session/shell_command.ts";

type QuotaKey = (typeof keys)[keyof typeof keys];

/** The limit that each flag sets. */
const keys = {
  count: "count",
  bytes: "bytes",
  "count-hard": "countHardLimit",
  "bytes-hard": "byteHardLimit",
} as const satisfies Record<string, keyof StatsTrack>;

const limitFlags = {
  count: {
    short: "n",
    value: "val",
    about: "Soft limit on znodes, above which the server warns; needs enforceQuota=true",
  },
  bytes: { short: "b", value: "val", about: "Soft limit on bytes of data; needs enforceQuota=true" },
  "count-hard": { short: "N", value: "val", about: "Hard limit on znodes; needs enforceQuota=true" },
  "bytes-hard": {
    short: "B",
    value: "val",
    about: "Hard limit on bytes of data; needs enforceQuota=true",
  },
} as const satisfies FlagTable;

/** @see Apache's SetQuotaCommand */
export const setQuotaCommand = defineCommand({
  name: "setquota",
  family: "quota",
  usage: "-n|-b|-N|-B val path",
  about: "Set a quota on a subtree",
  flags: limitFlags,
  operands: [{ name: "path", kind: "path" }],
  details:
    "It sets one limit and keeps the others. Quotas cannot be nested: no ancestor or descendant may have its own.",
  examples: ["setquota -n 100 /a", "setquota -B 1000000 /a"],
  check: ({ flags }) => void readLimit(flags),
  async run(call, shell) {
    const limit = readLimit(call.flags);
    const path = call.text(0);
    if (path.startsWith(quotaRoot)) {
      throw failure(`cannot set a quota under the path: ${quotaRoot}`, {
        kind: "invalid quota",
        code: "BADARGUMENTS",
        path,
      });
    }
    const { client } = shell;
    if (await client.exists(path) === null) {
      throw failure(`${path} does not exist.`, { code: "NONODE", path });
    }
    if (path === "/") throw wrongUsage(noRootQuota, "Path must not end with / character");
    await checkNoQuotaBelow(client, path, shell.signal);
    await checkNoQuotaAbove(client, path);
    const { limits, stats } = await writeLimit(client, path, limit);
    const warnings = listExceededLimits(limits, stats);
    return {
      text: warnings.length === 0 ? null : warnings.join("\n"),
      json: () => ({ path, limits: quotaRecordToJson(limits), usage: quotaRecordToJson(stats), warnings }),
    };
  },
});

/** @see Apache's ListQuotaCommand */
export const listQuotaCommand = defineCommand({
  name: "listquota",
  family: "quota",
  usage: "path",
  about: "Print a subtree's limits and usage",
  operands: [{ name: "path", kind: "path" }],
  examples: ["listquota /a"],
  async run(call, shell) {
    const path = call.text(0);
    const limitsPath = checkPath(quotaLimitsPath(path));
    const { client } = shell;
    if (!call.json) shell.warn(`absolute path is ${limitsPath}`);
    try {
      const [limits, stats] = await Promise.all([
        readRecord(client, limitsPath),
        readRecord(client, quotaStatsPath(path)),
      ]);
      return {
        text: `Output quota for ${path} ${limits}\nOutput stat for ${path} ${stats}`,
        json: () => ({ path, limits: quotaRecordToJson(limits), usage: quotaRecordToJson(stats) }),
      };
    } catch (error) {
      if (!(error instanceof NoNodeError)) throw error;
      throw failure(`quota for ${path} does not exist.`, { kind: "no quota", code: "NONODE", path });
    }
  },
});

/** @see Apache's DelQuotaCommand */
export const delQuotaCommand = defineCommand({
  name: "delquota",
  family: "quota",
  usage: "[-n|-b|-N|-B] path",
  about: "Remove one limit of a subtree, or all",
  flags: {
    count: { short: "n", about: limitFlags.count.about },
    bytes: { short: "b", about: limitFlags.bytes.about },
    "count-hard": { short: "N", about: limitFlags["count-hard"].about },
    "bytes-hard": { short: "B", about: limitFlags["bytes-hard"].about },
  },
  operands: [{ name: "path", kind: "path" }],
  examples: ["delquota /a", "delquota -n /a"],
  check({ flags }) {
    if (Object.values(flags).filter(Boolean).length > 1) {
      throw wrongUsage("only one of -n, -b, -N and -B can be given");
    }
  },
  async run(call, { client }) {
    const path = call.text(0);
    checkPath(quotaLimitsPath(path));
    const chosen = Object.entries(keys).filter(([flag]) => call.flags[flag as keyof typeof keys]);
    if (await client.exists(quotaLimitsPath(path)) === null) {
      return { text: `Quota does not exist for ${path}`, json: () => ({ path, existed: false }) };
    }
    if (chosen.length === 0) await removeQuotaZnodes(client, path);
    else await removeLimit(client, path, chosen[0][1]);
    return { text: null, json: () => ({ path, existed: true }) } satisfies Answer;
  },
});

interface Limit {
  readonly key: QuotaKey;
  readonly value: bigint;
}

function readLimit(flags: FlagValues<typeof limitFlags>): Limit {
  const given = Object.entries(keys).filter(([flag]) => flags[flag as keyof typeof keys] !== undefined);
  if (given.length !== 1) throw wrongUsage("exactly one of -n, -b, -N and -B must be given");
  const [flag, key] = given[0];
  const counts = key === "count" || key === "countHardLimit";
  const text = flags[flag as keyof typeof keys] ?? "";
  const value = /^[+-]?\d{1,19}$/.test(text) ? BigInt(text) : null;
  const largest = counts ? 0x7fff_ffffn : 0x7fff_ffff_ffff_ffffn;
  if (value === null || value > largest || value < -largest - 1n) {
    const { short } = limitFlags[flag as keyof typeof keys];
    const problem = `-${short} takes a whole number, not ${JSON.stringify(text)}`;
    throw invalidLimit(problem, "NumberFormatException happens when parsing the option value");
  }
  if (counts && value <= 0n) throw invalidLimit("the num quota must be greater than zero");
  if (value < 0n) throw invalidLimit("the bytes quota must be greater than or equal to zero");
  return { key, value };
}

function invalidLimit(message: string, sentence?: string): CliError {
  return new CliError(ExitCode.usage, message, { kind: "invalid quota", sentence });
}

async function writeLimit(
  client: ZooKeeper,
  path: string,
  limit: Limit,
): Promise<{ limits: StatsTrack; stats: StatsTrack }> {
  const there = await client.exists(quotaLimitsPath(path)) !== null;
  const limits = there ? await readRecord(client, quotaLimitsPath(path)) : createUnlimitedQuota();
  limits[limit.key] = limit.value;
  if (there) await client.setData(quotaLimitsPath(path), limits.toString());
  else await createQuota(client, path, limits);
  return { limits, stats: await readRecord(client, quotaStatsPath(path)) };
}

async function removeLimit(client: ZooKeeper, path: string, key: QuotaKey): Promise<void> {
  const limits = await readRecord(client, quotaLimitsPath(path));
  limits[key] = -1n;
  await client.setData(quotaLimitsPath(path), limits.toString());
}

function listExceededLimits(limits: StatsTrack, stats: StatsTrack): string[] {
  const below = (key: QuotaKey, used: bigint) => limits[key] > -1n && limits[key] < used;
  const warnings: string[] = [];
  const { count, bytes } = stats;
  if (below("count", count) || below("countHardLimit", count)) {
    warnings.push(`[Warning]: the count quota you create is less than the existing count:${count}`);
  }
  if (below("bytes", bytes) || below("byteHardLimit", bytes)) {
    warnings.push(`[Warning]: the bytes quota you create is less than the existing bytes:${bytes}`);
  }
  return warnings;
}

function createUnlimitedQuota(): StatsTrack {
  const record = new StatsTrack();
  for (const key of Object.values(keys)) record[key] = -1n;
  return record;
}

/** For `--json`. Numbers above 2^53 would lose digits; no quota is that large. */
function quotaRecordToJson(record: StatsTrack): Record<string, number> {
  const pairs = String(record).matchAll(/(\w+)=(-?\d+)/g);
  return Object.fromEntries([...pairs].map(([, key, value]) => [key, Number(value)]));
}
