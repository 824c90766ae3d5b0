import {
  type Acl,
  type CreateOptions,
  NoAuthError,
  type NodeAcl,
  NodeExistsError,
  NoNodeError,
  Perms,
  type Stat,
  UnimplementedError,
} from "../../../mod.ts";
import { withoutStat } from "../../../src/client/internals.ts";
import { ttlMsMax } from "../../../src/protocol/create_mode.ts";
import { parseDuration } from "../../lib/kit/command_line/flags.ts";
import { formatZkError } from "../../lib/kit/error_text.ts";
import { CliError, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { parseAcl } from "../../lib/kit/text/acl_text.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { fetchAcl, isProtected, showAcl, sumPublicPerms } from "../../lib/subtrees/acls.ts";
import { aclOperand, describeAclFaults, findAclWarnings, invalidAclError } from "../call/acl_operand.ts";
import type { Call, FlagTable } from "../call/command_syntax.ts";
import { dataFlags } from "../call/operands.ts";
import { statToJson } from "../output/stat_text.ts";
import { createZnode } from "../session/create_znode.ts";
import type { Inheritor } from "../session/parent_acls.ts";
import { type Answer, defineCommand, type Shell } from "../session/shell_command.ts";
import { quoteWord } from "../words/quoting.ts";
import type { Word } from "../words/words.ts";

const flags = {
  sequential: { short: "s", about: "Append a sequence number" },
  ephemeral: { short: "e", about: "Ephemeral: delete the znode when this session ends" },
  container: {
    short: "c",
    about: "Container: the server deletes the znode some time after its last child is deleted",
  },
  ttl: {
    short: "t",
    value: "ttl",
    kind: "time",
    read: readTtl,
    about:
      "Delete the znode if it has no children and is unchanged for this long (in ms, or with a unit: 5s)",
  },
  parents: { short: "p", about: "Create missing parents, too" },
  "if-missing": { about: "Do nothing if the znode already exists" },
  ...dataFlags,
} as const satisfies FlagTable;

type CreateCall = Call<typeof flags>;

/** @see Apache's CreateCommand */
export const createCommand = defineCommand({
  name: "create",
  family: "znodes",
  usage: "[-s] [-e] [-c] [-t ttl] path [data] [acl] [-p] [-f file]",
  about: "Create a znode",
  flags,
  operands: [
    { name: "path", kind: "path" },
    { name: "data", kind: "data", optional: true },
    { ...aclOperand, optional: true },
  ],
  details: 'If you omit the data, it is null, which is not the same as empty data (""). ' +
    "The acl is a comma-separated list of scheme:id:perms; perms are letters from cdrwa. " +
    "Without an acl the znode gets its parent's, and so do the parents that -p creates. " +
    "--if-missing fails if the znode exists and is open, but the acl is not.",
  examples: [
    "create /a hello",
    "create -p /app/config -f config.json",
    "create --if-missing /a",
    "create -s -e /locks/lock-",
    "create /a secret auth::cdrwa",
  ],
  keeps: "path",
  check(call) {
    const { sequential, ephemeral, container, ttl } = call.flags;
    if (container && (ephemeral || sequential)) {
      throw wrongUsage(
        "-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.",
      );
    }
    if (ttl !== undefined && (ephemeral || container)) {
      throw wrongUsage(`TTLs cannot be used with ${ephemeral ? "Ephemeral" : "Container"} znodes`);
    }
    if (ttl !== undefined && (ttl <= 0 || ttl > ttlMsMax)) {
      throw wrongUsage(`ttl must be positive and cannot be larger than: ${ttlMsMax}`);
    }
    if (sequential && call.flags["if-missing"]) {
      throw wrongUsage("--if-missing cannot be combined with -s, which always makes a new name");
    }
    if (call.operands.length > 2 && parseAcl(call.text(2)).acl.length === 0) {
      throw invalidAclError(call.text(0), describeAclFaults(call.operands[2]));
    }
  },
  findWarnings: (call) => findAclWarnings(call.operands[2]),
  sendsAtOnce: ({ flags }, isPipeline) => isPipeline || !flags.parents,
  creates: (call) => ({ path: call.text(0), options: readCreateOptions(call) }),
  writes: true,
  async run(call, shell) {
    const path = call.text(0);
    const { client, isPipeline, parentAcls } = shell;
    const options = readCreateOptions(call);
    // The `exists` below must follow the create.
    if (!shell.isZkCli && !parentAcls.knows(client, { path, options })) {
      await parentAcls.load(client, [{ path, options }]);
    }
    const creating: Promise<Inheritor> = shell.isZkCli
      ? createZnode(client, path, call.data, options, call.withStat)
      : parentAcls.create(client, { path, options }, call.data, {
        withStat: call.withStat,
        isPipeline,
      });
    const present = call.flags["if-missing"] ? client.exists(path).catch(() => null) : null;
    const presentAcl = present !== null && options.acl !== undefined && !shell.isZkCli
      ? fetchAcl(client, path).catch((error: Error) => error)
      : null;
    try {
      const created = await creating;
      return { ...buildAnswer(call, created.path, created.stat, shell), inherited: created.inherited };
    } catch (error) {
      if (error instanceof UnimplementedError) throw explainUnimplemented(error, call);
      // The permission and the parent's ACL are checked before the server looks for the znode.
      const isRefusal = error instanceof NoAuthError || error instanceof CliError;
      if (present === null || !(isRefusal || error instanceof NodeExistsError)) throw error;
      const stat = await present;
      if (isRefusal && stat === null) throw error;
      if (presentAcl !== null) refuseExposedZnode(path, options.acl!, await presentAcl);
      return {
        text: shell.screen === null ? null : `${path} already exists`,
        json: () => ({ path, created: false, stat: stat && statToJson(stat) }),
        value: { data: path, stat },
      };
    }
  },
  inTransaction: {
    without: ["parents", "if-missing"],
    add(call, multi, { client, parentAcls }) {
      const named = readCreateOptions(call);
      const { acl, inherited } = named.acl === undefined
        ? parentAcls.inherit(client, call.text(0), (path) => multi.findAcl(path))
        : { acl: named.acl, inherited: undefined };
      const options = { ...named, acl };
      multi.create(call.text(0), call.data, call.withStat ? options : withoutStat(options));
      return inherited;
    },
    answer: (call, result, shell) =>
      buildAnswer(call, result.path, "stat" in result ? result.stat : null, shell),
  },
});

/**
 * The next lines would put secrets below a znode that `--if-missing` has not protected. An ACL that is not
 * open, and that somebody has chosen with `setAcl`, is left to that person.
 *
 * @param found The ACL of the existing znode, or the error of that read.
 * @throws {CliError} @throws {ZkError}
 */
function refuseExposedZnode(path: string, named: readonly Acl[], found: NodeAcl | Error): void {
  if (found instanceof NoAuthError || found instanceof NoNodeError) return;
  if (found instanceof Error) throw found;
  const isExposed = sumPublicPerms(found.acl) === Perms.all
    ? sumPublicPerms(named) !== Perms.all
    : isProtected(named) && !isProtected(found.acl) && found.stat.aversion === 0;
  if (!isExposed) return;
  throw failure(
    `${showText(path)} has the ACL ${showAcl(found.acl, false)}, which is more open than ` +
      `the one in this line. Protect it and the znodes below it with: setAcl -R ${quoteWord(path)} ACL`,
    { code: "NODEEXISTS", path, sentence: `Node already exists: ${path}` },
  );
}

function buildAnswer({ flags }: CreateCall, path: string, stat: Stat | null, shell: Shell): Answer {
  if (flags.ephemeral) shell.onEphemeral(path);
  return {
    text: `Created ${path}`,
    json: () => ({ path, ...(flags["if-missing"] ? { created: true } : {}), stat: stat && statToJson(stat) }),
    value: { data: path, stat },
  };
}

function readCreateOptions(call: CreateCall): CreateOptions {
  const { sequential, ephemeral, container, ttl, parents } = call.flags;
  const mode = ephemeral ? "ephemeral" : container ? "container" : "persistent";
  return {
    mode,
    sequential,
    ttlMs: ttl,
    parents,
    acl: call.operands.length > 2 ? parseAcl(call.text(2)).acl : undefined,
  };
}

function explainUnimplemented(error: UnimplementedError, call: CreateCall): Error {
  if (call.flags.container) return error;
  const message = call.flags.ttl !== undefined
    ? "TTL znodes are off on this server; extendedTypesEnabled=true in its zoo.cfg turns them on. " +
      "That needs ZooKeeper 3.5.3 or later on all servers: older ones have neither TTL znodes nor that key"
    : `create: ${error.reason}\n` +
      (call.json
        ? "Leave out --json, which prints the Stat"
        : "The variable keeps the Stat. In a script run with -f, it does so only if a line uses one of its fields");
  return failure(message, {
    code: "UNIMPLEMENTED",
    path: call.text(0),
    sentence: formatZkError(error),
    cause: error,
  });
}

/** @returns The TTL in milliseconds. */
function readTtl({ text }: Word): number {
  const ttlMs = /^[+-]?\d{1,19}$/.test(text) ? Number(text) : parseDuration(text, "ms");
  if (ttlMs !== null) return ttlMs;
  throw wrongUsage(
    `-t takes a whole number of milliseconds, or a time such as 5s, not ${JSON.stringify(text)}`,
    "-t argument must be a long value",
  );
}
