/**
 * Offers the console on a port of this process, which is a server or the launcher of a local ensemble.
 *
 * This process only listens, and passes bytes on. The first connection starts `zoon console` as a child
 * process, which ends a minute after the last connection. So the console costs nothing while no page is open,
 * and never delays a server's clients.
 */
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { dirname } from "node:path";
import {
  describeSocketError,
  isPrivate,
  makePlace,
  removePlace,
  type SocketPlace,
} from "../../../src/io/network/private_socket.ts";
import { getOwnCommand } from "../kit/self.ts";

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
  /** Called if the console cannot be started. The next connection tries again. */
  readonly onStartFailure: (reason: string) => void;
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
    const inner = await console.connect();
    if (inner === null) return void socket.destroy();
    if (socket.destroyed) return void inner.destroy();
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

/** One run of the child process. */
interface Run {
  /** The socket on which the process listens. */
  readonly place: SocketPlace;
  /** False if the process has ended without listening. */
  readonly isListening: Promise<boolean>;
  /** Ends the process and removes its files. */
  end(): void;
}

/** The child process. It runs while there are connections. */
class ConsoleProcess {
  readonly #options: BuiltInConsoleOptions;
  #run: Run | null = null;
  #connections = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: BuiltInConsoleOptions) {
    this.#options = options;
  }

  /** Counts a connection. @returns A function to call on disconnect. */
  addConnection(): () => void {
    this.#connections++;
    clearTimeout(this.#timer);
    return () => {
      if (--this.#connections > 0) return;
      this.#timer = setTimeout(() => this.end(), idleMs);
      this.#timer.unref();
    };
  }

  /**
   * Connects to the process, and starts it if needed. If its socket was removed, a new process replaces it.
   * @returns Null if that fails.
   */
  async connect(mayReplace = true): Promise<Socket | null> {
    const run = this.#run ??= this.#start();
    if (run === null || !await run.isListening) return null;
    if (isPrivate(run.place)) {
      const inner = connect({ path: run.place.path, allowHalfOpen: true });
      const error = await once(inner, "connect").then(() => null, (error: NodeJS.ErrnoException) => error);
      if (error?.code !== "ENOENT") return error === null ? inner : null;
    }
    run.end();
    return mayReplace ? await this.connect(false) : null;
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#run?.end();
  }

  #start(): Run | null {
    const { flags, serve, onFailure, onStartFailure } = this.#options;
    using opened = new DisposableStack();
    let place: SocketPlace | undefined;
    let child: Bun.Subprocess<"pipe", "pipe", "pipe">;
    try {
      place = opened.adopt(makePlace("console"), removePlace);
      const offer = opened.adopt(serve?.(dirname(place.path)), (offer) => offer?.close());
      const command = [
        ...getOwnCommand(),
        "console",
        ...flags,
        "--socket",
        place.path,
        ...offer?.flags ?? [],
      ];
      // The console ends when its stdin closes.
      child = Bun.spawn(command, { stdin: "pipe", stdout: "pipe", stderr: "pipe" });
    } catch (error) {
      onStartFailure(place === undefined ? describeSocketError(error) : (error as Error).message);
      return null;
    }
    const files = opened.move();
    const run: Run = {
      place,
      // The process prints its first line once it is listening.
      isListening: child.stdout.getReader().read().then(({ done }) => !done),
      end: () => {
        if (this.#run !== run) return;
        this.#run = null;
        child.kill("SIGTERM");
        files.dispose();
      },
    };
    void child.exited.then(async (code) => {
      if (this.#run !== run) return;
      run.end();
      onFailure(code, (await new Response(child.stderr).text()).trim());
    });
    return run;
  }
}
