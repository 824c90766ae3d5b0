import { type ChildProcess, spawn } from "node:child_process";
import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import type { ServerWithState } from "./server_state.ts";

/** What a test needs of the launcher's view of a server. */
export interface SeenServer extends ServerWithState {
  /** Path of the server's log. */
  readonly log: string;
}

/** A test's handle on its `zoon ensemble`. `cli/ensemble/run_for_tests.ts` is the other side. */
export class LauncherProcess {
  /** Each server as of its last change of state, by id. */
  readonly servers = new Map<number, SeenServer>();
  readonly #child: ChildProcess;
  /** Resolves with the reason when the launcher has ended. */
  readonly #ended: Promise<string>;
  readonly #replies = new Map<number, PromiseWithResolvers<unknown>>();
  #requestCount = 0;
  #waitCount = 0;

  /** @param command The command that starts `zoon`. */
  constructor([executable, ...words]: readonly string[], serverCount: number) {
    // Detach the launcher, so that Ctrl-C reaches only the test. It exits when its stdin is closed.
    const child = this.#child = spawn(executable, [...words, "ensemble", `${serverCount}`, "--for-tests"], {
      stdio: ["pipe", "pipe", "inherit"],
      detached: true,
      windowsHide: true,
    });
    this.#ended = new Promise((done) => {
      child.once("error", (error) => done(error.message));
      child.once("exit", (code, signal) => done(signal ?? `exit code ${code}`));
    });
    child.stdin!.on("error", () => {});
    createInterface({ input: child.stdout! }).on("line", (line) => {
      const { number, reply, problem, event, server } = JSON.parse(line);
      if (event === "server") this.servers.set(server.id, server);
      else if (problem === undefined) this.#replies.get(number)?.resolve(reply);
      else this.#replies.get(number)!.reject(new Error(problem));
      this.#replies.delete(number);
    });
  }

  /** @throws {Error} If a server does not start, or the launcher has ended. */
  async ask<Reply>(request: object): Promise<Reply> {
    const number = this.#requestCount++;
    this.#child.stdin!.write(`${JSON.stringify({ number, request })}\n`);
    const reply = this.#replies.getOrInsert(number, Promise.withResolvers()).promise;
    const failure = this.#ended.then((why) => Promise.reject(new Error(`the ensemble has ended: ${why}`)));
    this.#countWaits(1);
    return await Promise.race([reply, failure]).finally(() => this.#countWaits(-1)) as Reply;
  }

  /** Resolves when the servers have ended and their files are deleted. */
  async end(): Promise<void> {
    this.#countWaits(1);
    this.#child.stdin!.end();
    await this.#ended;
  }

  /** The launcher keeps the test's process alive only while the test waits for it. */
  #countWaits(change: 1 | -1): void {
    this.#waitCount += change;
    const word = this.#waitCount > 0 ? "ref" : "unref";
    this.#child[word]();
    // The pipes are sockets, although their declared types do not say so.
    for (const pipe of [this.#child.stdin, this.#child.stdout]) (pipe as Socket | null)?.[word]?.();
  }
}
