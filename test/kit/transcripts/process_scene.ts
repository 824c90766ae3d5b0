/** Runs the lines of a transcript in `sh`, with the executable and a real server. */
import { dirname } from "node:path";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { runProcess } from "../processes/process.ts";
import { startServer } from "../processes/server.ts";
import { makeTempDir } from "../processes/temporary.ts";
import { zoonBinary } from "../processes/zoon.ts";
import type { Scene } from "./transcript.ts";

/** @param more Further variables for the lines. */
export async function openProcessScene(more: Readonly<Record<string, string>> = {}): Promise<Scene> {
  const server = await startServer({
    cfg: { extendedTypesEnabled: "true", enforceQuota: "true", maxSessionTimeout: "3600000" },
  });
  const variables = {
    ZOON_SERVER: server.address,
    NO_SERVER: `127.0.0.1:${await freePort()}`,
    DATA: server.dataDir,
    PWD: makeTempDir(),
    XDG_STATE_HOME: makeTempDir(),
    ...more,
  };
  const env = { ...variables, PATH: `${dirname(zoonBinary)}:${process.env.PATH}`, ZOON_HISTORY: "" };
  return {
    variables,
    run: (command, input) => runProcess(["sh", "-c", command], { cwd: variables.PWD, env, input }),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
