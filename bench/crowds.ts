/** Disturbances by very many sessions or watches, for pauses.ts. */
import { forEachPipelined } from "../cli/lib/subtrees/subtree.ts";
import type { ServerAddress as Address } from "../src/client/connection_string.ts";
import { createFlags, opcode } from "../test/wire/codes.ts";
import { WireConnection } from "../test/wire/connection.ts";
import {
  bodies,
  concat,
  type ConnectFields,
  connectFrame,
  openAcl,
  requestFrame,
} from "../test/wire/frames.ts";
import { WireSession } from "../test/wire/session.ts";

/** Something that other clients do. `prepare` sets it up and returns the part that is measured. */
export interface Disturbance {
  readonly what: string;
  readonly sizes: readonly number[];
  prepare(server: Address, size: number): Promise<() => Promise<unknown>>;
}

/** Sessions of the largest crowd. A process may often have 20,000 descriptors and no more. */
const sessionsMax = 19_000;
/** Sessions of a crowd do not ping, so the server has to allow this timeout. */
export const crowdTimeoutMs = 600_000;
const watchesInAll = 1_000_000;
/** Connections that are opened at once: a quarter of what the kernel lets wait. */
const dialsAtOnce = 1000;
/** A refused client tries again after this time, as Apache's does on average. */
const retryMs = 500;
const triesMax = 60;

/** A session that counts what it gets, and neither pings nor decodes. */
class Member {
  #fields: ConnectFields;
  #connection!: WireConnection;
  #awaited = 0;
  #onAll = () => {};

  constructor(timeoutMs: number) {
    this.#fields = { timeoutMs };
  }

  async connect(server: Address): Promise<void> {
    const connection = this.#connection = await WireConnection.open(server);
    connection.send(connectFrame(this.#fields));
    const reply = await connection.nextFrame();
    const sessionId = new DataView(reply.buffer).getBigInt64(8);
    this.#fields = { ...this.#fields, sessionId, password: reply.subarray(20, 36) };
    connection.handOver(() => --this.#awaited === 0 && this.#onAll());
  }

  /** Sends requests, and waits for so many replies and events. */
  exchange(requests: Uint8Array | null, frames: number): Promise<unknown> {
    this.#awaited = frames;
    if (requests !== null) this.#connection.send(requests);
    return Promise.race([new Promise<void>((resolve) => this.#onAll = resolve), this.#connection.closed]);
  }

  disconnect(): void {
    this.#connection.destroy();
  }
}

function forAll(crowd: readonly Member[], act: (member: Member, index: number) => Promise<unknown>) {
  const { signal } = new AbortController();
  return forEachPipelined(
    [...crowd.keys()],
    dialsAtOnce,
    signal,
    async (at) => void await act(crowd[at], at),
  );
}

async function openCrowd(server: Address, size: number, timeoutMs = crowdTimeoutMs): Promise<Member[]> {
  const crowd = Array.from({ length: size }, () => new Member(timeoutMs));
  await forAll(crowd, (member) => member.connect(server));
  return crowd;
}

const pathsOf = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, at) => `${prefix}-${at}`);
const watching = (exist: readonly string[]) =>
  requestFrame(-8, opcode.setWatches, bodies.setWatches({ relativeZxid: 0n, exist }));

/** All sessions watch the same znodes, which one client then creates. */
function firing(
  what: string,
  sizes: number[],
  pathsEach: (size: number) => number,
  isMulti = false,
): Disturbance {
  return {
    what,
    sizes,
    async prepare(server, size) {
      const paths = pathsOf("/watched-by-all", pathsEach(size));
      const request = watching(paths);
      const crowd = await openCrowd(server, size);
      await forAll(crowd, (member) => member.exchange(request, 1));
      const [writer] = await openCrowd(server, 1);
      const creates = paths.map((path) => ({
        type: opcode.create,
        body: bodies.create(path, "", openAcl, 0),
      }));
      const requests = isMulti
        ? [requestFrame(1, opcode.multi, bodies.multi(creates))]
        : creates.map(({ type, body }) => requestFrame(1, type, body));
      return () =>
        Promise.all([
          ...crowd.map((member) => member.exchange(null, paths.length)),
          writer.exchange(concat(...requests), requests.length),
        ]);
    },
  };
}

/**
 * Clients connect by TLS all at once, each with a certificate. A client that is refused tries again.
 * @param store A key and its certificate as PEM, for both sides.
 */
export function tlsCrowd(port: number, store: string): Disturbance["prepare"] {
  const tls = { ca: store, cert: store, key: store };
  const tryOnce = (hostname: string) =>
    new Promise<Bun.Socket | null>((done) => {
      const socket = {
        handshake: (raw: Bun.Socket) => void raw.write(connectFrame({ timeoutMs: crowdTimeoutMs })),
        data: (raw: Bun.Socket) => done(raw),
        close: () => done(null),
      };
      Bun.connect({ hostname, port, tls, socket }).catch(() => done(null));
    });
  const openSession = async (host: string) => {
    for (let tries = 0; tries < triesMax; tries++) {
      const socket = await tryOnce(host);
      if (socket !== null) return socket;
      await Bun.sleep(retryMs);
    }
    throw new Error(`A client did not get in within ${triesMax} tries`);
  };
  return ({ host }, size) =>
    Promise.resolve(async () => {
      for (const socket of await Promise.all(Array.from({ length: size }, () => openSession(host)))) {
        socket.end();
      }
    });
}

export const crowds: readonly Disturbance[] = [
  {
    what: "sessions that reconnect, and set a million watches of different znodes again",
    sizes: [100, sessionsMax],
    async prepare(server, size) {
      const crowd = await openCrowd(server, size);
      const requests = crowd.map((_, at) =>
        watching(pathsOf(`/watched-by-${at}`, Math.ceil(watchesInAll / size)))
      );
      await forAll(crowd, (member, at) => member.exchange(requests[at], 1));
      return () => {
        for (const member of crowd) member.disconnect();
        return forAll(crowd, async (member, at) => {
          await member.connect(server);
          await member.exchange(requests[at], 1);
        });
      };
    },
  },
  firing("sessions that watch one znode, which is created", [sessionsMax], () => 1),
  firing(
    "sessions with a million watches in all, fired by writes that are sent at once",
    [100, sessionsMax],
    (size) => Math.ceil(watchesInAll / size),
  ),
  firing(
    "sessions with a million watches in all, fired by one multi",
    [1000],
    (size) => watchesInAll / size,
    true,
  ),
  {
    what: "sessions whose clients are connected and silent, expiring together",
    sizes: [sessionsMax],
    async prepare(server, size) {
      const crowd = await openCrowd(server, size, 20_000);
      await Promise.all(crowd.map((member) => member.exchange(requestFrame(-2, opcode.ping), 1)));
      return () => Promise.all(crowd.map((member) => member.exchange(null, 1)));
    },
  },
  {
    what: "ephemerals of one session, which is closed",
    sizes: [10_000, 100_000],
    async prepare(server, size) {
      const session = await WireSession.open(server);
      await forEachPipelined(pathsOf("/ephemeral", size), 500, new AbortController().signal, async (path) => {
        await session.create(path, { flags: createFlags.ephemeral });
      });
      return () => session.close();
    },
  },
];
