import { readConnectionString } from "../../lib/connect/server_addresses.ts";
import { failure } from "../../lib/kit/errors.ts";
import { hex } from "../../lib/kit/text/hex.ts";
import type { Call } from "../call/command_syntax.ts";
import { defineCommand, type Shell } from "../session/shell_command.ts";

/** @see Apache's AddAuthCommand */
export const addAuthCommand = defineCommand({
  name: "addauth",
  family: "acl",
  usage: "scheme auth",
  about: "Add credentials to this session",
  operands: [
    { name: "scheme", kind: ["digest"] },
    { name: "auth", kind: "data", optional: true },
  ],
  details: "The line is kept out of the history file.",
  examples: ["addauth digest bob:secret"],
  secret: true,
  async run(call, shell) {
    const scheme = call.text(0);
    // A single word may be a password, which the error about an unknown scheme would show.
    const isLone = call.operands.length === 1 && !shell.isZkCli && !/^(?:digest|ip|x509|sasl)$/.test(scheme);
    if (scheme.includes(":") || isLone) {
      throw failure("addauth takes a scheme, then credentials: addauth digest user:password", {
        code: "AUTHFAILED",
        sentence: "KeeperErrorCode = AuthFailed",
      });
    }
    await shell.session.addAuth(scheme, call.data ?? new Uint8Array());
    return { text: null, json: () => ({ scheme }) };
  },
});

/** @see Apache's WhoAmICommand */
export const whoAmICommand = defineCommand({
  name: "whoami",
  family: "acl",
  about: "Print the identities this session is authenticated as",
  examples: ["whoami"],
  async run(_call, { client }) {
    const ids = await client.whoAmI();
    return {
      text: ["Auth scheme: User", ...ids.map(({ scheme, user }) => `${scheme}: ${user}`)].join("\n"),
      json: () => (ids.map(({ scheme, user }) => ({ scheme, user }))),
    };
  },
});

/** @see Apache's ZooKeeperMain.processZKCmd */
export const connectCommand = defineCommand({
  name: "connect",
  family: "shell",
  usage: "host:port",
  about: "End the session and open another, on the same servers or others",
  operands: [{ name: "host:port", kind: "servers", optional: true }],
  examples: ["connect", "connect zk1:2181,zk2:2181/chroot"],
  needsSession: false,
  dryRun(call, shell) {
    if (call.operands.length > 0 && call.pending.length === 0) readConnectionString(call.text(0));
    return connect(call, shell);
  },
  async run(call, shell) {
    await connect(call, shell);
    const client = await shell.session.client();
    return { text: null, json: () => ({ server: client.server, session: hex(client.sessionId) }) };
  },
});

async function connect(call: Call, shell: Shell): Promise<void> {
  await shell.session.connect(call.operands.length === 0 ? null : call.text(0));
  if (call.operands.length > 0 && shell.currentZnode !== null) shell.currentZnode = "/";
}

/** @see Apache's CloseCommand */
export const closeCommand = defineCommand({
  name: "close",
  family: "shell",
  about: "End the session; connect opens another",
  examples: ["close"],
  needsSession: false,
  dryRun: "runs",
  async run(_call, shell) {
    if (shell.session.closed) throw failure("Not connected", { code: "NOTCONNECTED" });
    await shell.session.close();
    return { text: null, json: () => ({ closed: true }) };
  },
});

/** @see Apache's GetEphemeralsCommand */
export const getEphemeralsCommand = defineCommand({
  name: "getEphemerals",
  family: "znodes",
  usage: "path",
  about: "List this session's ephemeral znodes, or those below a prefix",
  operands: [{ name: "prefix", kind: "text", optional: true }],
  examples: ["getEphemerals", "getEphemerals /locks"],
  async run(call, { client }) {
    const paths = await client.getEphemerals(call.operands.length === 0 ? undefined : call.text(0));
    return { text: `[${paths.join(", ")}]`, json: () => ({ ephemerals: paths }) };
  },
});
