/** The console of one server (`zoon server --console`). */
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import {
  answerFourLetter,
  FourLetterSettings,
  fourLetterWords,
} from "../../../src/admin/four_letter_words.ts";
import { formatHostAndPort } from "../../../src/base/host.ts";
import type { Logger } from "../../../src/base/log.ts";
import { describeSocketError } from "../../../src/io/network/private_socket.ts";
import type { RunningServer } from "../../../src/io/serve.ts";
import { openBuiltInConsole } from "./built_in_console.ts";

const loopback = "127.0.0.1";

export interface ConsolePortOptions {
  readonly port: number;
  readonly mayWrite: boolean;
  readonly storage: { readonly dataDir: string; readonly dataLogDir: string };
  readonly logger: Logger;
}

/** Opens the console's port. If that fails, the server warns and serves its clients anyway. */
export async function openConsolePort(
  server: RunningServer,
  { port, mayWrite, storage, logger }: ConsolePortOptions,
): Promise<{ close(): void } | undefined> {
  const giveUp = (error: string): undefined => {
    logger.warn("The console's port cannot be opened; the server runs without it", { error });
  };
  if (server.port === undefined) return giveUp("--console needs a plaintext client port: set clientPort");
  const isAnywhere = server.address === undefined || server.address === "0.0.0.0" || server.address === "::";
  const serverAddress = formatHostAndPort(isAnywhere ? loopback : server.address!, server.port);
  const onStartFailure = (reason: string) => logger.warn("The console cannot be started", { reason });
  const console = await openBuiltInConsole({
    port,
    flags: [
      ...["--server", serverAddress, "--log-dir", storage.dataLogDir, "--snapshot-dir", storage.dataDir],
      ...mayWrite ? ["--write"] : [],
    ],
    serve(directory) {
      const words = join(directory, "words");
      const listener = createServer((socket) => answerWords(socket, server))
        .on("error", (error) => onStartFailure(describeSocketError(error))).listen(words);
      return { flags: ["--words", words], close: () => void listener.close() };
    },
    onFailure: (code, reason) => logger.warn("The console process exited", { code, reason }),
    onStartFailure,
  }).catch((error: Error) => giveUp(`--console ${port}: ${error.message}`));
  if (console === undefined) return undefined;
  logger.info("Console open", { address: console.url, access: mayWrite ? "may write" : "reads only" });
  return console;
}

/** Answers four-letter words, ignoring the whitelist: only the console's own user can reach the socket. */
function answerWords(socket: Socket, { admin }: RunningServer): void {
  const settings = new FourLetterSettings(new Set(fourLetterWords), admin.settings.actions);
  socket.on("error", () => socket.destroy());
  socket.once("data", (bytes: Uint8Array) => {
    const asked = new TextDecoder().decode(bytes).trim();
    const word = fourLetterWords.find((each) => each === asked);
    if (word === undefined) return void socket.destroy();
    admin.status(word, (view) => socket.end(answerFourLetter(word, view, settings)));
  });
}
