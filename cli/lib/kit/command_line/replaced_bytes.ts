import { readSystemFile } from "../../../../src/io/process/system_file.ts";
import { wrongUsage } from "../errors.ts";
import { writeErr } from "../output.ts";

/**
 * The runtime puts U+FFFD in place of the bytes of an argument or a variable that are not UTF-8. Linux shows
 * the bytes. Elsewhere the character may have been typed, so it only gets a warning. No message prints the
 * text, since it may be a password.
 *
 * @param name What the message calls the text.
 * @throws {CliError}
 */
export function refuseReplacedBytes(name: string, text: string, file: "cmdline" | "environ"): void {
  if (!text.includes("\ufffd")) return;
  const { ZOON_NODE_PID, ZOON_CALLED_AS } = process.env;
  // The command of the npm package has replaced the bytes already, and so has npx before it.
  const owner = ZOON_NODE_PID === `${process.ppid}` ? process.ppid : "self";
  const shown = ZOON_CALLED_AS === "npx zoon" ? "" : readSystemFile(`/proc/${owner}/${file}`, "latin1");
  const advice = "Set the terminal to UTF-8, or convert the text with iconv";
  if (shown === "") {
    writeErr(`zoon: warning: ${name} contains U+FFFD, so it was probably not UTF-8. ${advice}\n`);
  } else if (!shown.includes(Buffer.from(text).toString("latin1"))) {
    throw wrongUsage(`${name} is not UTF-8, so nothing was done. ${advice}`);
  }
}
