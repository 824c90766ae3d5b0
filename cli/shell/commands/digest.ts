import { describeEmptyValue } from "../../lib/kit/command_line/value_warnings.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { defineCommand } from "../session/shell_command.ts";

/** Not in Apache's shell, which has a Java class for it (DigestAuthenticationProvider.main). */
export const digestCommand = defineCommand({
  name: "digest",
  family: "acl",
  usage: "user:password",
  about: "Print a password's hash, for ACLs and for the super user",
  operands: [{ name: "user:password", kind: "text" }],
  details: "In an ACL it is digest:<hash>:cdrwa. For the super user it is the value of " +
    "DigestAuthenticationProvider.superDigest in zoo.cfg. The line is kept out of the history file.",
  examples: ["digest bob:secret"],
  needsSession: false,
  secret: true,
  keeps: "text",
  run(call, shell) {
    const credentials = call.text(0);
    const colon = credentials.indexOf(":");
    if (colon <= 0) throw wrongUsage("digest takes user:password");
    // The user name alone would open each znode with this hash in its ACL.
    if (colon === credentials.length - 1 && !shell.isZkCli) {
      throw wrongUsage(describeEmptyValue("The password"));
    }
    // Imported lazily, because it would slow down the start of every command.
    const { createHash } = process.getBuiltinModule("node:crypto");
    const hash = createHash("sha1").update(credentials).digest("base64");
    const id = `${credentials.slice(0, colon)}:${hash}`;
    return { text: id, json: () => ({ id }), value: { data: id } };
  },
});
