/**
 * A proxy between clients and one server, which can watch, change, hold and cut their traffic. For the links
 * between the servers of an ensemble, see the option `hasProxies` of ensemble.ts.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

/**
 * Gets one frame, with its length in front. It returns the bytes to pass on, nothing to pass on the frame, or
 * null to drop it. Later frames wait until it has returned.
 */
type FrameHook = (frame: Buffer) => Promise<Buffer | null | void> | Buffer | null | void;

/** Is called for each new connection. `cut` closes both ends of that connection. */
export type Interceptor = (cut: () => void) => { onRequest?: FrameHook; onReply?: FrameHook } | void;

export interface Proxy extends Disposable {
  readonly port: number;
  readonly address: string;
  /** Passes on no bytes, also of new connections, until `resume`. */
  pause(): void;
  resume(): void;
  /** Closes the port and all connections. */
  close(): void;
}

/** @param target The server, as `host:port`. */
export async function startProxy(target: string, intercept?: Interceptor): Promise<Proxy> {
  const [host, targetPort] = target.split(":");
  const sockets = new Set<Socket>();
  let pause: PromiseWithResolvers<void> | undefined;

  async function forward(source: Socket, sink: Socket, hook: FrameHook | undefined): Promise<void> {
    for await (const bytes of hook === undefined ? source : readFrames(source)) {
      await pause?.promise;
      const changed = await hook?.(bytes);
      if (changed !== null) await new Promise((written) => sink.write(changed ?? bytes, written));
    }
    await pause?.promise;
  }

  const listener = createServer({ noDelay: true }, (client) => {
    const server = connect({ host, port: Number(targetPort), noDelay: true });
    const cut = () => [client, server].forEach((socket) => socket.destroy());
    for (const socket of [client, server]) {
      sockets.add(socket.on("error", () => {}).on("close", () => sockets.delete(socket)));
    }
    const hooks = intercept?.(cut);
    forward(client, server, hooks?.onRequest).then(cut, cut);
    forward(server, client, hooks?.onReply).then(cut, cut);
  });
  await once(listener.listen(0, "127.0.0.1").unref(), "listening");
  const { port } = listener.address() as AddressInfo;
  const close = () => {
    listener.close();
    for (const socket of sockets) socket.destroy();
  };
  return {
    port,
    address: `127.0.0.1:${port}`,
    pause: () => void (pause ??= Promise.withResolvers()),
    resume() {
      pause?.resolve();
      pause = undefined;
    },
    close,
    [Symbol.dispose]: close,
  };
}

async function* readFrames(socket: Socket): AsyncGenerator<Buffer> {
  let bytes = Buffer.alloc(0);
  for await (const more of socket) {
    bytes = Buffer.concat([bytes, more]);
    while (bytes.length >= 4 && bytes.length >= 4 + bytes.readUInt32BE(0)) {
      const end = 4 + bytes.readUInt32BE(0);
      yield bytes.subarray(0, end);
      bytes = bytes.subarray(end);
    }
  }
}
