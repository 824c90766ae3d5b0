/**
 * Offers the console on a port of this process, which is a server or the launcher of a local ensemble.
 *
 * This process only listens, and passes bytes on. The first connection starts `zoon console` as a child
 * process, which ends a minute after the last connection. So the console costs nothing while no page is open,
 * and never delays a server's clients.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { getOwnCommand } from "./self.ts";

const host = "127.0.0.1";
const idleMs = 60_000;

export interface BuiltInConsoleOptions {
  /** The port to listen on; 0 for any free port. */
  readonly port: number;
  /** Flags of `zoon console`. */
  readonly flags: readonly string[];
  /**
   * Called before each start of the console, with a directory for sockets.
   * @returns More flags for the console, and a `close` to call when it has ended.
   */
  readonly serve?: (directory: string) => { readonly flags: readonly string[]; close(): void };
  /** Called if the console ended by itself. */
  readonly onFailure: (code: number, reason: string) => void;
}

/** An open port of the console. */
export interface BuiltInConsole {
  /** Address for a browser. */
  readonly url: string;
  close(): void;
}

/** @throws {Error} If the port cannot be opened. */
export async function openBuiltInConsole(options: BuiltInConsoleOptions): Promise<BuiltInConsole> {
  const console = new ConsoleProcess(options);
  const listener = createServer({ allowHalfOpen: true, pauseOnConnect: true }, async (socket) => {
    socket.on("error", () => socket.destroy());
    const leave = console.addConnection();
    socket.once("close", leave);
    const page = await console.page;
    if (page === null) return void socket.destroy();
    const inner = connect({ path: page, allowHalfOpen: true });
    inner.on("error", () => socket.destroy());
    inner.on("close", () => socket.destroy());
    socket.on("close", () => inner.destroy());
    socket.pipe(inner).pipe(socket);
  });
  const close = () => {
    listener.close();
    console.end();
  };
  try {
    await new Promise<void>((done, fail) => listener.once("error", fail).listen(options.port, host, done));
  } catch (error) {
    close();
    throw error;
  }
  const { port } = listener.address() as { port: number };
  return { url: `http://${host}:${port}/`, close };
}

/** The child process. It runs while there are connections. */
class ConsoleProcess {
  readonly #options: BuiltInConsoleOptions;
  /** Ends the process and removes its files; null while the process is not running. */
  #end: (() => void) | null = null;
  #page: Promise<string | null> = Promise.resolve(null);
  #connections = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: BuiltInConsoleOptions) {
    this.#options = options;
  }

  /** The socket on which the process listens; null if the process could not start. */
  get page(): Promise<string | null> {
    return this.#page;
  }

  /** Counts a connection, and starts the process if needed. @returns A function to call on disconnect. */
  addConnection(): () => void {
    this.#connections++;
    clearTimeout(this.#timer);
    if (this.#end === null) this.#start();
    return () => {
      if (--this.#connections > 0) return;
      this.#timer = setTimeout(() => this.end(), idleMs);
      this.#timer.unref();
    };
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#end?.();
  }

  #start(): void {
    const directory = mkdtempSync(join(tmpdir(), "zoon-console-"));
    const page = join(directory, "page");
    const { flags, serve, onFailure } = this.#options;
    const offer = serve?.(directory);
    const command = [...getOwnCommand(), "console", ...flags, "--socket", page, ...offer?.flags ?? []];
    const child = Bun.spawn(command, {
      // The console ends when this pipe closes.
      stdin: "pipe",
      stdout: "pipe",
      stderr: "pipe",
    });
    const end = () => {
      this.#end = null;
      child.kill("SIGTERM");
      offer?.close();
      rmSync(directory, { recursive: true, force: true });
    };
    this.#end = end;
    void child.exited.then(async (code) => {
      if (this.#end !== end) return;
      end();
      onFailure(code, (await new Response(child.stderr).text()).trim());
    });
    // The process prints its first line once it is listening.
    this.#page = child.stdout.getReader().read().then(({ done }) => done ? null : page);
  }
}
