import { ConnectionLossError, ZkError } from "../../../mod.ts";
import { aclToJson, formatAcl, parseAcl } from "../../lib/kit/text/acl_text.ts";
import { type Answer, defineCommand } from "../session/shell_command.ts";
import { failure } from "../../lib/kit/errors.ts";
import { defineVersionFlag } from "../call/operands.ts";
import { formatStat, statToJson } from "../output/stat_text.ts";
import { formatKeeperException } from "../../lib/kit/error_text.ts";
import { forEachPipelined, listSubtree, walkRequestsMax } from "../../lib/subtrees/subtree.ts";
import { aclOperand, describeAclFaults, findAclWarnings, invalidAclError } from "../call/acl_operand.ts";
import { formatCount, groupDigits } from "../../lib/kit/text/quantities.ts";

/** @see Apache's GetAclCommand */
export const getAclCommand = defineCommand({
  name: "getAcl",
  family: "acl",
  usage: "[-s] path",
  about: "Print a znode's access control list",
  flags: {
    stat: { short: "s", about: "Print its Stat too" },
  },
  operands: [{ name: "path", kind: "path", here: true }],
  examples: ["getAcl /a"],
  sendsAtOnce: () => true,
  async run(call, { client }) {
    const path = call.text(0);
    const { acl, stat } = await client.getAcl(path);
    const text = formatAcl(acl);
    return {
      text: call.flags.stat ? `${text}\n${formatStat(stat)}` : text,
      json: () => ({ path, acl: aclToJson(acl), stat: statToJson(stat) }),
    };
  },
});

/** @see Apache's SetAclCommand */
export const setAclCommand = defineCommand({
  name: "setAcl",
  family: "acl",
  usage: "[-s] [-v version] [-R] path acl",
  about: "Replace a znode's access control list",
  flags: {
    stat: { short: "s", about: "Print the new Stat" },
    version: defineVersionFlag("its ACL"),
    recursive: { short: "R", about: "Also set it on all descendants" },
  },
  operands: [
    { name: "path", kind: "path" },
    aclOperand,
  ],
  details: "The acl is a comma-separated list of scheme:id:perms; perms are letters from cdrwa. " +
    "auth::cdrwa stands for all ids of this session.",
  examples: ["setAcl /a world:anyone:r", "setAcl -R /a auth::cdrwa,world:anyone:r"],
  overrides: { recursive: ["stat"] },
  check(call) {
    if (parseAcl(call.text(1)).acl.length > 0) return;
    throw invalidAclError(call.text(0), describeAclFaults(call.operands[1]));
  },
  findWarnings: (call) => findAclWarnings(call.operands[1]),
  sendsAtOnce: ({ flags }, isPipeline) => !flags.recursive && (isPipeline || flags.version === undefined),
  writes: true,
  async run(call, shell): Promise<Answer> {
    const path = call.text(0);
    const { version } = call.flags;
    const { acl } = parseAcl(call.text(1));
    const { client } = shell;
    if (!call.flags.recursive) {
      const stat = await client.setAcl(path, acl, version);
      return {
        text: call.flags.stat ? formatStat(stat) : null,
        json: () => ({ path, stat: statToJson(stat) }),
      };
    }
    const progress = shell.progress();
    let changed = 0;
    let refused = 0;
    const paths = await listSubtree(client, path, { signal: shell.signal });
    await forEachPipelined(paths, walkRequestsMax, shell.signal, async (each) => {
      try {
        await client.setAcl(each, acl, version);
        changed++;
      } catch (error) {
        if (!(error instanceof ZkError) || error instanceof ConnectionLossError) throw error;
        refused++;
        shell.warn(formatKeeperException(error));
      }
      progress.update(() => `${groupDigits(changed + refused)} of ${groupDigits(paths.length)} ACLs set`);
    });
    if (refused > 0) {
      const all = formatCount(changed + refused, "ACL");
      throw failure(`${groupDigits(refused)} of ${all} could not be set`, {
        code: "PARTIAL",
        path,
      });
    }
    return { text: null, json: () => ({ path, changed }) };
  },
});
