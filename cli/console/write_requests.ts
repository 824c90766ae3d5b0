/**
 * Carries out the changes that the page asks for. A preview and a write both begin with the same dry run, and
 * the write goes on only if that sees what the preview saw.
 */
import { z } from "zod";
import {
  type Acl,
  ConnectionLossError,
  ErrorCode,
  NoNodeError,
  Perms,
  SessionExpiredError,
  type ZooKeeper,
} from "../../mod.ts";
import { createWithoutStat } from "../../src/client/internals.ts";
import { computeAclKey, hasHiddenHash, isOpenAcl, parseAclEntry } from "../lib/kit/text/acl_text.ts";
import {
  blankAtEdgeProblem,
  describeWrongId,
  findViolatedIdSyntax,
  hasBlankAtEdge,
  isAuthEntry,
  refuseLockout,
  showAcl,
} from "../lib/subtrees/acls.ts";
import { findParent, inheritAcl, readParentAcl } from "../lib/subtrees/inherited_acl.ts";
import { isOutcomeUnknown } from "../lib/kit/error_text.ts";
import { failure } from "../lib/kit/errors.ts";
import { checkPath } from "../lib/kit/path_check.ts";
import { hex } from "../lib/kit/text/hex.ts";
import { readSubtree } from "../lib/subtrees/subtree_copy.ts";
import { applyTransfer, checkMovePaths, checkNewPath, planTransfer } from "../lib/subtrees/transfer.ts";
import { runDeleteDry } from "./delete_request.ts";
import { type DryRun, hashAll, type WriteContext, WriteError } from "./dry_run.ts";
import type { Deletion, Preview, Written, ZnodeVersion } from "./messages.ts";
import type { PastRights } from "./past_rights.ts";
import { runUndeleteDry, runUndoDry } from "./undelete.ts";
import { checkDataSize } from "../lib/connect/large_requests.ts";

/** Maximum number of znodes in one copy: all of them are in memory at once. */
const copyMax = 100_000;
const nothingWritten = "Nothing was written.";

/** Parsing throws the shell's {@link CliError} for an invalid path. */
export const znodePath = z.string().max(10_000).transform((text) => checkPath(text));

const path = znodePath;
const data = z.base64();
const version = z.int().min(0);
const czxid = z.string();
const paths = z.array(path).min(1).max(1_000);

/** The shape of the page's `WriteRequest`. */
export const writeRequest = z.discriminatedUnion("op", [
  z.object({ op: z.literal("create"), path, data }),
  z.object({ op: z.literal("set"), path, data: data.nullable(), czxid, version }),
  z.object({
    op: z.literal("setAcl"),
    path,
    acl: z.array(z.string().max(1_000)).min(1).max(100),
    czxid,
    version,
  }),
  z.object({ op: z.literal("deleteAll"), paths }),
  z.object({ op: z.enum(["copy", "move"]), path, to: path }),
  z.object({ op: z.literal("undelete"), path }),
  z.object({
    op: z.literal("undo"),
    deletion: z.object({
      paths,
      restorable: paths,
      session: z.string().regex(/^0x[\da-f]{1,16}$/),
      firstZxid: z.int().min(1),
      lastZxid: z.int().min(0).optional(),
      warnings: z.array(z.string()),
    }),
  }),
]).and(z.object({ seen: z.string().optional(), id: z.string().max(100).optional() }));

type Write<Op = string> = z.infer<typeof writeRequest> & { readonly op: Op };

/** @throws {ZkError} @throws {CliError} If its dry run refused it. @throws {WriteError} */
export async function write(context: WriteContext, change: Write): Promise<Written> {
  const { seen, isCoveredBy, apply } = await runDry(context, change).catch((error: unknown) => {
    throw isConnectionError(error) ? new WriteError(error, nothingWritten) : error;
  });
  if (!(isCoveredBy?.(change.seen ?? "") ?? seen === change.seen)) {
    const way = change.op === "deleteAll"
      ? ". If clients keep creating znodes, use the shell's deleteall"
      : "";
    throw failure(
      `The znodes have changed since the preview. Nothing was written. Review the new preview${way}.`,
    );
  }
  const losses: string[] = [];
  let deletion: Deletion | undefined;
  await apply({
    signal: context.signal,
    onLoss: (loss) => losses.push(loss),
    onDeletion: (done) => deletion = done,
  }).catch((error) => {
    if (error instanceof WriteError) throw error;
    // Other failures say themselves what was written.
    const isUnsent = isConnectionError(error) && !isOutcomeUnknown(error);
    throw new WriteError(error, isUnsent ? nothingWritten : undefined);
  });
  return { losses, deletion };
}

function isConnectionError(error: unknown): boolean {
  return error instanceof ConnectionLossError || error instanceof SessionExpiredError;
}

/** @throws {ZkError} @throws {CliError} If the write would be refused. */
export async function preview(context: WriteContext, change: Write): Promise<Preview> {
  const { znodes, paths, warnings = [], seen } = await runDry(context, change);
  return { znodes, paths, warnings, seen };
}

async function runDry(context: WriteContext, change: Write): Promise<DryRun> {
  const { client } = context;
  // Sync first, so that the dry run sees what was just written through another server.
  await client.sync("/");
  const bytes = Buffer.from("data" in change ? change.data ?? "" : "", "base64");
  if ("data" in change) await checkDataSize(client, change.path, bytes.length);
  const oldAcl = "czxid" in change ? await checkVersion(client, change) : [];
  switch (change.op) {
    case "create":
      return await runCreateDry(client, change.path, bytes);
    case "set":
      return {
        znodes: 1,
        apply: () => client.setData(change.path, change.data === null ? null : bytes, change.version),
      };
    case "setAcl": {
      const allows = await context.readRights();
      const acl = readAcl(change, oldAcl, allows, context.loginAdvice);
      const warnings = [describeWrongId(acl) ?? [], describeLostAccess(acl, allows)].flat();
      return { znodes: 1, warnings, apply: () => client.setAcl(change.path, acl, change.version) };
    }
    case "deleteAll":
      return await runDeleteDry(context, change);
    case "copy":
    case "move":
      return await runTransferDry(context, change);
    case "undelete":
      return await runUndeleteDry(client, await context.findLogs(), change.path, context.signal);
    case "undo":
      return await runUndoDry(client, await context.findLogs(), change.deletion, context.signal);
  }
}

async function runCreateDry(client: ZooKeeper, path: string, data: Uint8Array): Promise<DryRun> {
  await checkNewPath(client, path);
  const parent = findParent(client, path);
  const parentAcl = await readParentAcl(client, parent);
  if (parentAcl === null) throw new NoNodeError(ErrorCode.noNode, { op: "create", path });
  const acl = inheritAcl(parent, parentAcl, path, "name an ACL in the shell: create PATH DATA ACL");
  const apply = () => createWithoutStat(client, path, data, { acl });
  if (isOpenAcl(acl)) return { znodes: 1, apply };
  const warnings = [`The new znode gets its parent's ACL: ${showAcl(acl, false)}`];
  return { znodes: 1, warnings, seen: hashAll([computeAclKey(acl)]), apply };
}

/** @returns The znode's ACL. */
async function checkVersion(
  client: ZooKeeper,
  { op, path, czxid, version }: Write & ZnodeVersion & { path: string },
): Promise<readonly Acl[]> {
  const { acl, stat } = await client.getAcl(path);
  if (hex(stat.czxid) !== czxid || (op === "setAcl" ? stat.aversion : stat.version) !== version) {
    throw failure("Somebody else changed the znode since you read it. Nothing was written.");
  }
  return acl;
}

/** @throws {CliError} If the server would refuse the ACL, or only the super user could correct it. */
function readAcl(
  change: Write<"setAcl">,
  oldAcl: readonly Acl[],
  allows: PastRights,
  loginAdvice: string,
): Acl[] {
  const complaints: string[] = [];
  const acl = change.acl.flatMap((text) => parseAclEntry(text, complaints) ?? []);
  const shown = oldAcl.map((entry) => hasHiddenHash([entry]) ? { ...entry, perms: 0 } : entry);
  if (hasHiddenHash(oldAcl) && hasHiddenHash(acl) && !allows(shown, Perms.admin, true)) {
    throw failure(
      "This console lacks the admin permission (a) for the znode, so the server hides the password hashes, " +
        "and would refuse a new ACL. Use a login that has that permission.",
    );
  }
  for (const form of new Set(acl.map(findViolatedIdSyntax))) {
    if (form) complaints.push(`An entry is not ${form}`);
  }
  if (acl.some((entry) => hasBlankAtEdge(entry) && oldAcl.every(({ id }) => id !== entry.id))) {
    complaints.push(blankAtEdgeProblem);
  }
  if (acl.some((entry) => isAuthEntry(entry) && !allows([{ ...entry, perms: Perms.all }], Perms.all, true))) {
    complaints.push(`An auth entry needs a login: ${loginAdvice}`);
  }
  if (complaints.length > 0) throw failure(complaints.join("; "));
  refuseLockout(acl);
  return acl;
}

function describeLostAccess(acl: readonly Acl[], allows: PastRights): string[] {
  return ([[Perms.read, "read this znode"], [Perms.admin, "change this ACL again"]] as const).flatMap(
    ([perm, what]) => {
      if (!acl.some(({ perms }) => perms & perm)) return `Nobody but the super user will be able to ${what}`;
      if (allows(acl, perm)) return [];
      return `This console ${allows(acl, perm, true) ? "may" : "will"} not be able to ${what}`;
    },
  );
}

async function runTransferDry(
  { client, signal }: WriteContext,
  { op, path: from, to }: Write<"copy" | "move">,
): Promise<DryRun> {
  if (op === "move") checkMovePaths(from, to);
  const all = await readSubtree(client, from, signal, (count) => {
    if (count > copyMax) throw failure(`The console copies at most ${copyMax} znodes. Use zoon shell.`);
  });
  const transfer = await planTransfer(client, { op, from, to }, all);
  const { nodes, warnings } = transfer;
  return {
    znodes: nodes.length,
    warnings,
    // Without the data: a subtree with a heartbeat could never be copied.
    seen: hashAll(nodes.map(({ relativePath, stat }) => `${relativePath} ${stat.czxid} ${stat.aversion}`)),
    apply: (options) => applyTransfer(client, transfer, options),
  };
}
