/**
 * Sends four-letter words to the server that started this console, over a Unix socket that allows all words.
 */
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { formatServer, type ServerAddress } from "../../src/client/connection_string.ts";
import { sendFourLetterWord, type WordAnswer } from "../lib/connect/four_letter_word.ts";

/**
 * @param own The server, as it stands in the connection string.
 * @param path Its Unix socket for words.
 * @returns Asks that server by its socket, unless that was removed, and others as usual.
 */
export function routeFourLetterWordsToSocket(own: ServerAddress, path: string): typeof sendFourLetterWord {
  const name = formatServer(own);
  return (server, word, timeoutMs, ...more) =>
    formatServer(server) === name && existsSync(path)
      ? sendWordToSocket(path, word)
      : sendFourLetterWord(server, word, timeoutMs, ...more);
}

function sendWordToSocket(path: string, word: string): Promise<WordAnswer> {
  return new Promise((done) => {
    const chunks: Uint8Array[] = [];
    const socket = connect(path, () => socket.write(`${word}\n`));
    socket.on("data", (chunk: Uint8Array) => chunks.push(chunk));
    socket.on("error", ({ message }) => done({ kind: "problem", problem: message, nothingListens: true }));
    socket.on("close", () => done({ kind: "text", text: Buffer.concat(chunks).toString("utf8") }));
  });
}
