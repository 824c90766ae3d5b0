/**
 * Bad input for a client port. Each case opens its own connection, does something that a correct client never
 * does, and checks the server's reaction.
 */
import { createFlags, keeperOpcode, opcode } from "../wire/codes.ts";
import { type Target, WireConnection } from "../wire/connection.ts";
import {
  type Acl,
  bodies,
  ByteWriter,
  concat,
  connectPayload,
  frame,
  openAcl,
  requestFrame,
  type SubOp,
} from "../wire/frames.ts";
import type { Random } from "../differential/random.ts";

/** Parent of all znodes that the test creates. */
export const fuzzRoot = "/fuzz";

/** Time limit for a reply or the end of a connection, in ms. */
export const answerLimitMs = 15_000;

/** Settings of a case. */
export interface ClientCaseOptions {
  target: Target;
  random: Random;
}

/** A case. Rejects if the server reacted wrongly. */
export type ClientCase = (options: ClientCaseOptions) => Promise<void>;

/** All request types, and some that do not exist. */
export const requestTypes: readonly number[] = [
  ...Object.values(opcode),
  ...Object.values(keeperOpcode),
  0,
  10,
  23,
  99,
  108,
  -2,
  -11,
  1_000_000,
];

/** @returns One of a few paths, so that requests affect each other. */
function pathOf(random: Random): string {
  let path = fuzzRoot;
  for (let depth = random.below(4); depth > 0; depth--) {
    path += `/${random.pick(["a", "b", "c", "\ud7ff", "d d"])}`;
  }
  return path;
}

const oddPaths = [
  null,
  "",
  "a",
  "//",
  "/a/",
  "/a/../b",
  "/\u0000",
  "/\ud800",
  "/zookeeper/config",
  "/zookeeper/quota/a",
  "/keeper/config",
  `/${"x".repeat(5000)}`,
];

const writeParts: readonly number[] = [
  opcode.create,
  opcode.create2,
  opcode.createTTL,
  opcode.delete,
  opcode.setData,
  opcode.check,
  keeperOpcode.checkNotExists,
  keeperOpcode.createIfNotExists,
  keeperOpcode.removeRecursive,
  keeperOpcode.checkStat,
  keeperOpcode.tryRemove,
];
const readParts: readonly number[] = [
  opcode.getData,
  opcode.getChildren,
  keeperOpcode.filteredList,
  keeperOpcode.listWithStatAndData,
  keeperOpcode.getChildrenRecursive,
];

/** Parts of a multi, now and then one that is not allowed in it. */
function partsOf(random: Random, usual: readonly number[]): SubOp[] {
  return Array.from({ length: random.below(5) }, () => {
    const type = random.chance(5) ? random.pick(requestTypes) : random.pick(usual);
    const isMulti = type === opcode.multi || type === opcode.multiRead;
    return { type, body: isMulti ? bodies.multi([]) : soundBody(random, type) };
  });
}

function aclOf(random: Random): Acl[] | null {
  const odd: Acl = {
    perms: random.below(64),
    scheme: random.pick(["digest", "ip", "auth", "x", "", null]),
    id: random.pick(["a:b", "127.0.0.1/8", "", null]),
  };
  return random.weighted<Acl[] | null>([[8, [...openAcl]], [1, [odd]], [1, null], [1, []]]);
}

/** @returns A valid record for the request type, sometimes with an odd path. */
export function soundBody(random: Random, type: number): Uint8Array {
  const path = random.chance(10) ? random.pick(oddPaths) : pathOf(random);
  const paths = path === null ? null : [path];
  const data = random.bytes(random.below(50));
  switch (type) {
    case opcode.create:
    case opcode.create2:
    case opcode.createContainer:
    case keeperOpcode.createIfNotExists:
      return bodies.create(
        path,
        data,
        aclOf(random),
        random.weighted([[9, random.below(4)], [1, random.between(-3, 12)]]),
      );
    case opcode.createTTL:
      return bodies.createTTL(
        path,
        data,
        aclOf(random),
        createFlags.ttl + random.below(2),
        BigInt(random.between(1, 500)),
      );
    case opcode.delete:
    case opcode.check:
    case keeperOpcode.checkNotExists:
    case keeperOpcode.removeRecursive:
    case keeperOpcode.tryRemove:
      return bodies.delete(path, random.between(-2, 3));
    case opcode.setData:
      return bodies.setData(path, data, random.between(-2, 3));
    case opcode.setACL:
      return bodies.setACL(path, aclOf(random), -1);
    case opcode.exists:
    case opcode.getData:
    case opcode.getChildren:
    case opcode.getChildren2:
      return bodies.exists(path, random.chance(50));
    case opcode.checkWatches:
    case opcode.removeWatches:
    case opcode.addWatch:
      return bodies.addWatch(path, random.between(-1, 6));
    case opcode.setWatches:
      return bodies.setWatches({
        relativeZxid: BigInt(random.below(1000)),
        data: paths,
        exist: paths,
        child: paths,
      });
    case opcode.setWatches2:
      return bodies.setWatches2({ relativeZxid: 0n, data: paths, persistent: paths, recursive: paths });
    case keeperOpcode.filteredList:
      return bodies.filteredList(path, random.chance(50), random.below(3));
    case keeperOpcode.listWithStatAndData:
      return bodies.listWithStatAndData(
        path,
        random.chance(50),
        random.below(3),
        random.chance(50),
        random.chance(50),
      );
    case keeperOpcode.checkStat:
      return new Uint8Array([...bodies.delete(path, -1), ...new Uint8Array(68).fill(255)]);
    case keeperOpcode.getChildrenRecursive:
      return bodies.delete(path, random.between(-1, 100));
    case opcode.multi:
      return bodies.multi(partsOf(random, writeParts));
    case opcode.multiRead:
      return bodies.multi(partsOf(random, readParts));
    case opcode.auth:
      return bodies.auth(
        random.pick(["digest", "digest", "ip", "world", "sasl"]),
        random.pick(["u:p", "super:test", "x"]),
      );
    case opcode.reconfig:
      return bodies.reconfig(
        random.pick([null, "", "server.2=h:1:2;3"]),
        random.pick([null, "1"]),
        null,
        -1n,
      );
    case opcode.createSession:
      return new ByteWriter().int(random.below(10_000)).bytes();
    case opcode.closeSession:
    case opcode.ping:
    case opcode.whoAmI:
      return new Uint8Array(0);
    default:
      return bodies.sync(path);
  }
}

/** Damages a record: truncates, changes, extends or replaces it, or puts in a wrong length. */
export function brokenBody(random: Random, body: Uint8Array): Uint8Array {
  const copy = body.slice();
  const view = new DataView(copy.buffer);
  switch (random.below(6)) {
    case 0:
      return copy.slice(0, random.below(copy.length + 1));
    case 1:
      for (let i = random.between(1, 4); i > 0 && copy.length > 0; i--) {
        copy[random.below(copy.length)] = random.below(256);
      }
      return copy;
    case 2:
      if (copy.length >= 4) {
        const lie = random.pick([
          -1,
          -2,
          0,
          1,
          0x7fffffff,
          -0x80000000,
          0xfffff,
          0x1fffff,
          copy.length,
          copy.length + 1,
        ]);
        view.setInt32(random.below(copy.length - 3), lie);
      }
      return copy;
    case 3:
      return concat(copy, random.bytes(random.below(100)));
    case 4:
      return random.bytes(random.below(200));
    default:
      return copy;
  }
}

/**
 * The server closed the connection instead of opening a session: a very short session can expire before that.
 */
class Refused extends Error {}

async function opened({ target, random }: ClientCaseOptions): Promise<WireConnection> {
  const connection = await WireConnection.open(target);
  await handshake(connection, 1 + random.below(4_000));
  return connection;
}

/** Requests a session. @returns The payload of the reply. */
async function handshake(connection: WireConnection, timeoutMs: number): Promise<Uint8Array> {
  connection.send(frame(connectPayload({ timeoutMs })));
  const refused = connection.closed.then(() => {
    throw new Refused();
  });
  refused.catch(() => {});
  const answer = connection.nextFrame();
  answer.catch(() => {});
  return await Promise.race([refused, answer]);
}

/** Runs a case. Also resolves if the server refused to open its session. */
export async function attempt(run: ClientCase, options: ClientCaseOptions): Promise<void> {
  try {
    await run(options);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
  }
}

/** Rejects if `promise` is not settled in time. */
async function owed(promise: Promise<unknown>, what: string): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<never>((_, fail) => {
    timer = setTimeout(
      () => fail(new Error(`The server owes ${what} for ${answerLimitMs} ms`)),
      answerLimitMs,
    );
  });
  await Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

/** Resolves with the reply to this xid, or at the end of the connection. */
function answered(connection: WireConnection, xid: number): Promise<void> {
  return new Promise((done) => {
    connection.closed.then(() => done());
    connection.handOver((payload) => {
      const got = payload.length >= 4 ? new DataView(payload.buffer, payload.byteOffset).getInt32(0) : 0;
      if (got === xid) done();
    });
  });
}

/** xid of the valid request after a series of bad ones. */
const lastXid = 0x5afe;

const lastRequest = requestFrame(lastXid, opcode.exists, bodies.exists("/", false));

/**
 * Requests of every type with damaged records, then a valid one: the server replies or closes the connection.
 */
const brokenRequests: ClientCase = async (options) => {
  const { random } = options;
  using connection = await opened(options);
  const parts: Uint8Array[] = [];
  for (let i = random.between(1, 30); i > 0; i--) {
    const type = random.pick(requestTypes);
    const sound = soundBody(random, type);
    const body = random.chance(70) ? brokenBody(random, sound) : sound;
    parts.push(requestFrame(random.next() | 0, type, body));
  }
  const end = answered(connection, lastXid);
  connection.send(concat(...parts, lastRequest));
  await owed(end, "an answer or a close after broken requests");
};

/** Random bytes at the start of a connection: the server closes it, or waits for the rest of the frame. */
const firstGarbage: ClientCase = async ({ target, random }) => {
  using connection = await WireConnection.open(target);
  connection.send(random.bytes(random.between(1, 500)));
  await owed(connection.close(), "an end of a connection that sent garbage");
};

/** A frame with a wrong length, as the first or a later one. */
const lyingLength: ClientCase = async (options) => {
  const { target, random } = options;
  const first = random.chance(50);
  const connection = first ? await WireConnection.open(target) : await opened(options);
  try {
    const length = random.pick([
      -1,
      -0x80000000,
      0,
      1,
      3,
      7,
      11,
      43,
      44,
      45,
      1_000,
      0xfffff,
      0x100000,
      0x7fffffff,
      random.next() | 0,
    ]);
    connection.send(concat(new ByteWriter().int(length).bytes(), random.bytes(random.below(200))));
    if (length < 0 || length > 0xfffff) await owed(connection.closed, "a close after an impossible length");
    else await owed(connection.close(), "an end of a connection that promised more than it sent");
  } finally {
    connection.destroy();
  }
};

/**
 * A truncated, changed or extended connect request: the server refuses or accepts it, or closes the
 * connection.
 */
const brokenConnect: ClientCase = async ({ target, random }) => {
  using connection = await WireConnection.open(target);
  const sound = connectPayload({
    timeoutMs: random.next() | 0,
    sessionId: random.chance(30) ? (BigInt(random.next()) << 32n) | BigInt(random.next()) : 0n,
    lastZxidSeen: random.chance(20) ? BigInt(random.next()) : 0n,
    readOnly: random.pick([true, false, "absent"]),
  });
  const payload = brokenBody(random, sound);
  connection.send(concat(frame(payload), requestFrame(lastXid, opcode.closeSession)));
  await owed(connection.close(), "an end of a connection with a broken connect request");
};

/** A truncated request, then silence, FIN or a reset. */
const cutFrame: ClientCase = async (options) => {
  const { random } = options;
  using connection = await opened(options);
  const type = random.pick(requestTypes);
  const whole = requestFrame(1, type, soundBody(random, type));
  connection.send(whole.slice(0, random.below(whole.length)));
  if (random.chance(70)) await owed(connection.close(), "an end of a connection cut within a frame");
};

/** Valid requests in tiny pieces. */
const byteByByte: ClientCase = async (options) => {
  const { random } = options;
  using connection = await opened(options);
  const end = answered(connection, lastXid);
  const bytes = concat(requestFrame(1, opcode.getData, bodies.getData(pathOf(random), true)), lastRequest);
  for (let at = 0; at < bytes.length;) {
    const size = random.between(1, 9);
    connection.send(bytes.slice(at, at + size));
    at += size;
    await Bun.sleep(0);
  }
  await owed(end, "an answer to requests in pieces");
};

/** Four-letter words, complete and truncated, with bytes after them. */
const words: ClientCase = async ({ target, random }) => {
  using connection = await WireConnection.open(target);
  const word = random.pick([
    "ruok",
    "srvr",
    "stat",
    "cons",
    "mntr",
    "dump",
    "wchs",
    "wchc",
    "wchp",
    "traf",
    "envi",
    "conf",
    "stmk",
    "hash",
    "xxxx",
  ]);
  const bytes = new TextEncoder().encode(word);
  connection.send(
    concat(
      bytes.slice(0, random.between(1, 4)),
      random.chance(30) ? random.bytes(random.below(40)) : new Uint8Array(0),
    ),
  );
  await owed(connection.close(), "an end of a connection that asked a four-letter word");
};

/** Many requests whose replies are never read, then a reset. */
const deafClient: ClientCase = async (options) => {
  const { random } = options;
  using connection = await opened(options);
  connection.pause();
  const ask = requestFrame(1, opcode.getData, bodies.getData(`${fuzzRoot}/large`, false));
  const once = concat(...Array.from({ length: random.between(1, 60) }, () => ask));
  for (let i = random.between(1, 8); i > 0; i--) {
    connection.send(once);
    await Bun.sleep(0);
  }
  await Bun.sleep(random.below(60));
};

/** A frame of the largest valid size, filled with zeros. */
const largeJunk: ClientCase = async (options) => {
  const { random } = options;
  using connection = await opened(options);
  const end = answered(connection, lastXid);
  const type = random.pick([opcode.create, opcode.multi, opcode.setWatches, opcode.setACL, opcode.getData]);
  const body = new Uint8Array(0xfffff - 8 - random.below(10)).fill(random.below(256));
  connection.send(concat(requestFrame(1, type, body), lastRequest));
  await owed(end, "an answer or a close after a large frame of junk");
};

/**
 * A session with watches and ephemerals that loses its connection, and may be resumed twice at the same time.
 */
const vanishing: ClientCase = async (options) => {
  const { target, random } = options;
  const connection = await WireConnection.open(target);
  let rivals: WireConnection[] = [];
  try {
    const answer = await handshake(connection, 1);
    const view = new DataView(answer.buffer, answer.byteOffset);
    const path = `${pathOf(random)}/e`;
    connection.send(concat(
      requestFrame(1, opcode.create, bodies.create(path, "", openAcl, random.pick([1, 3]))),
      requestFrame(2, opcode.addWatch, bodies.addWatch(fuzzRoot, 1)),
      requestFrame(3, opcode.exists, bodies.exists(path, true)),
    ));
    if (random.chance(50)) connection.destroy();
    const again = frame(
      connectPayload({ sessionId: view.getBigInt64(8), password: answer.slice(20, 36), timeoutMs: 1 }),
    );
    rivals = await Promise.all(Array.from({ length: random.below(4) }, () => WireConnection.open(target)));
    for (const rival of rivals) rival.send(again);
    await Promise.all(
      rivals.map((rival) =>
        owed(Promise.race([rival.closed, rival.nextFrame()]).catch(() => {}), "an answer to a reattach")
      ),
    );
  } finally {
    connection.destroy();
    for (const rival of rivals) rival.destroy();
  }
};

/** All cases with their names and weights. */
export const clientCases: readonly (readonly [number, string, ClientCase])[] = [
  [40, "broken requests", brokenRequests],
  [8, "garbage first", firstGarbage],
  [10, "lying length", lyingLength],
  [10, "broken connect", brokenConnect],
  [8, "cut frame", cutFrame],
  [5, "byte by byte", byteByByte],
  [5, "four-letter words", words],
  [4, "deaf client", deafClient],
  [2, "large junk", largeJunk],
  [8, "vanishing sessions", vanishing],
];
