import { ExitCode } from "../errors.ts";
import { writeErr } from "../output.ts";

/**
 * The runtime ends with exit code 0 when it has nothing left to wait for, even if a promise is still pending.
 * This makes such an end a failure until `work` has settled.
 */
export async function failIfUnfinished(work: Promise<void>): Promise<void> {
  const fail = () => {
    writeErr(
      "zoon: this is a bug in zoon: the process exited before the command had finished. Check what it has done\n",
    );
    process.exitCode = ExitCode.failed;
  };
  process.once("beforeExit", fail);
  await work.finally(() => process.off("beforeExit", fail));
}
