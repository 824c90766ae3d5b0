/** Ports that speak TLS, with the stores of `test/unit/tls/stores`. */
import { afterEach, describe, expect, mock, spyOn, test } from "bun:test";
import { once } from "node:events";
import { connect } from "node:net";
import { connect as connectTls, type ConnectionOptions } from "node:tls";
import { X509Certificate } from "node:crypto";
import {
  appendFileSync,
  chmodSync,
  chownSync,
  cpSync,
  readFileSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import type { LogFields } from "../../../../src/base/log.ts";
import { silentLogger } from "../../../../src/base/log.ts";
import type { Listener, TlsUse } from "../../../../src/base/network.ts";
import { ConfigError } from "../../../../src/config/config_error.ts";
import type { TlsConfig } from "../../../../src/config/tls_config.ts";
import { randomBelow, seededRandom } from "../../../../src/base/random.ts";
import { BunNetwork } from "../../../../src/io/network/bun_network.ts";
import { socketHandlers } from "../../../../src/io/network/bun_socket.ts";
import { ExpiryWarnings } from "../../../../src/io/tls/expiry_warnings.ts";
import { FileStamps } from "../../../../src/io/tls/file_stamps.ts";
import { TlsGate, type TlsGateOptions } from "../../../../src/io/tls/tls_gate.ts";
import { TlsIdentity } from "../../../../src/io/tls/tls_identity.ts";
import { probeName } from "../../../../src/protocol/port_probe.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import { until } from "../../../kit/wait.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";

const pem = (name: string) => readFileSync(locateStore(name), "utf8");
const file = (path: string) => ({ path, password: "changeit", passwordPath: undefined, key: "ssl.keyStore" });

const configOf = (changes: Partial<TlsConfig> = {}): TlsConfig => ({
  prefix: "ssl.",
  port: undefined,
  onClientPort: true,
  checksClientHosts: false,
  keyStore: file(locateStore("plain.pem")),
  trustStore: file(locateStore("trust.jks")),
  revokedPath: undefined,
  clientAuth: "need",
  versions: ["TLSv1.2", "TLSv1.3"],
  cipherSuites: undefined,
  ...changes,
});

const listeners: Listener[] = [];
afterEach(() => {
  for (const listener of listeners.splice(0)) listener.close();
});

/** An echo on a port with TLS, which notes whom it served and whom it refused. */
async function serveEcho(config: TlsConfig, use: TlsUse = "required", peers?: TlsGateOptions["peers"]) {
  const served: (string | undefined)[] = [];
  const refused: LogFields[] = [];
  /** Bytes that were passed on when their client was known to have ended. */
  const late: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (_message: string, fields: LogFields = {}) => void refused.push(fields),
  };
  const identity = new TlsIdentity(config, logger);
  const network = new BunNetwork({
    tls: { identity, logger, peers, checksClientHosts: config.checksClientHosts },
  });
  const listener = await network.listen(
    "127.0.0.1",
    0,
    (socket) => {
      served.push(socket.certificate?.subject);
      const onData = (bytes: Uint8Array) => {
        if (socket.hasPeerEnded) late.push(Buffer.from(bytes).toString());
        socket.write(bytes);
      };
      return { onData, onDrain() {}, onClose() {} };
    },
    undefined,
    use,
  );
  listeners.push(listener);
  return { port: listener.port, identity, served, refused, late, counts: network.handshakes };
}

/** Sends a text and half-closes. @returns All that comes back until the end. */
function exchange(port: number, text: string, tls?: Bun.TLSOptions): Promise<string> {
  return new Promise((done) => {
    let reply = "";
    const decoder = new TextDecoder();
    const send = (socket: Bun.Socket) => {
      socket.write(text);
      socket.shutdown();
    };
    Bun.connect({
      hostname: "127.0.0.1",
      port,
      ...(tls === undefined ? {} : { tls: { ca: pem("ca.pem"), ...tls } }),
      socket: {
        open: (socket: Bun.Socket) => void (tls === undefined && send(socket)),
        handshake: (socket: Bun.Socket) => send(socket),
        data: (_socket, bytes) => void (reply += decoder.decode(bytes, { stream: true })),
        close: () => done(reply),
        error() {},
      },
    }).catch(() => done(reply));
  });
}

const client = { key: pem("client.pem"), cert: pem("client.pem") };
const foreign = { key: pem("foreign.pem"), cert: pem("foreign.pem") };

describe("a port with TLS", () => {
  test("needs a certificate of an authority in the trust store, and knows its subject", async () => {
    const keyStore = file(locateStore("keytool.p12"));
    const { port, served, refused, counts } = await serveEcho(configOf({ keyStore }));
    expect(await exchange(port, "hello", client)).toBe("hello");
    expect(await exchange(port, "hello", {})).toBe("");
    expect(await exchange(port, "hello", foreign)).toBe("");
    expect(served).toEqual(["CN=cli,O=Zoon"]);
    expect(refused[0].reason).toBe("the client has no certificate, or none that this server accepts");
    expect(counts).toEqual({ pending: 0, failed: 2, exceeded: 0 });
  });

  test("with want also serves clients without a certificate, but none with a foreign one", async () => {
    const { port, served, refused } = await serveEcho(configOf({ clientAuth: "want" }));
    expect(await exchange(port, "hello", {})).toBe("hello");
    expect(await exchange(port, "hello", client)).toBe("hello");
    expect(await exchange(port, "hello", foreign)).toBe("");
    expect(served).toEqual([undefined, "CN=cli,O=Zoon"]);
    expect(refused[0].reason).toContain(
      "the certificate of CN=Foreign, signed by CN=Foreign, is not valid here",
    );
  });

  test("with none does not ask for one", async () => {
    const { port, served } = await serveEcho(configOf({ clientAuth: "none", trustStore: undefined }));
    expect(await exchange(port, "hello", client)).toBe("hello");
    expect(served).toEqual([undefined]);
  });

  test.each(["need", "want", "none"] as const)("with %s logs why a handshake failed", async (clientAuth) => {
    const readReason = async (options: ConnectionOptions) => {
      const { port, served, refused } = await serveEcho(configOf({ clientAuth, versions: ["TLSv1.3"] }));
      connectTls({ port, host: "127.0.0.1", ...client, ...options }).on("error", () => {});
      await until("the end of the handshake", () => refused.length + served.length > 0);
      return refused[0]?.reason;
    };
    // This client does not trust the server's certificate, and disconnects.
    expect(await readReason({})).toBe("the connection closed during the handshake");
    expect(await readReason({ maxVersion: "TLSv1.2" })).toBe("the two sides have no TLS version in common");
  });

  test("refuses a client that does not speak TLS, unless both are allowed", async () => {
    const secure = await serveEcho(configOf());
    expect(await exchange(secure.port, "ruok")).toBe("");
    expect(secure.refused[0].reason).toBe("the client does not speak TLS, but this port requires it");
    const both = await serveEcho(configOf(), "optional");
    expect(await exchange(both.port, "ruok")).toBe("ruok");
    expect(await exchange(both.port, "hello", client)).toBe("hello");
    expect(both.counts.pending).toBe(0);
    expect(both.served).toEqual([undefined, "CN=cli,O=Zoon"]);
  });

  test("closes a connection in plain text without a reset, whatever else it sends", async () => {
    const { port, served, refused, counts } = await serveEcho(configOf());
    const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true }).resume();
    socket.write("ruok");
    await once(socket, "end");
    await once(socket.end("\n"), "close");
    await until("the end of the connection", () => counts.pending === 0);
    expect([served, refused.length, counts.failed]).toEqual([[], 1, 1]);
  });

  test("counts a connection in plain text once, also if it stays until the time for a handshake is over", async () => {
    const { port, counts } = await serveEcho(configOf());
    using timers = spyOn(globalThis, "setTimeout");
    const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true }).on("error", () => {}).resume();
    socket.write("ruok");
    await once(socket, "end");
    const [endHandshake] = timers.mock.calls.find(([, ms]) => ms === 10_000)!;
    endHandshake();
    socket.destroy();
    expect(counts).toEqual({ pending: 0, failed: 1, exceeded: 0 });
  });

  test.each(["TLSv1.2", "TLSv1.3"] as const)(
    "resumes no session with %s, since its certificate may have expired",
    async (version) => {
      const { port } = await serveEcho(configOf({ versions: [version] }));
      let session: Buffer | undefined;
      for (let count = 0; count < 2; count++) {
        const socket = connectTls({ host: "127.0.0.1", port, ca: pem("ca.pem"), ...client, session });
        socket.on("session", (ticket) => session = ticket).write("hello");
        await once(socket, "data");
        expect(socket.isSessionReused()).toBe(false);
        await once(socket.end(), "close");
      }
    },
  );

  test("with want checks no host or revocation of a client without a certificate", async () => {
    const revokedPath = locateStore("chain_issuing_crl.pem");
    const { port } = await serveEcho(configOf({ clientAuth: "want", checksClientHosts: true, revokedPath }));
    expect(await exchange(port, "hello", {})).toBe("hello");
  });

  describe.each(["TLSv1.2", "TLSv1.3"] as const)(
    "while it looks up the name of a client with %s",
    (version) => {
      /** Starts a port whose first lookup ends when the test says so. */
      async function serveWithLookup() {
        const echo = await serveEcho(configOf({ checksClientHosts: true, versions: [version] }));
        const lookup = Promise.withResolvers<string | undefined>();
        const find = spyOn(echo.identity, "findClientHostProblem");
        find.mockResolvedValue(undefined as never).mockReturnValueOnce(lookup.promise);
        /** Another client is served meanwhile, so the server has had its chance to read from the first. */
        const endLookup = async (problem?: string) => {
          await until("the lookup", () => find.mock.calls.length > 0);
          expect(await exchange(echo.port, "bystander", client)).toBe("bystander");
          lookup.resolve(problem);
        };
        return { ...echo, endLookup };
      }

      test("leaves megabytes in the socket, and then passes them on", async () => {
        using reads = spyOn(socketHandlers, "data");
        const { port, endLookup, served } = await serveWithLookup();
        let earlyBytes = 0;
        reads.mockImplementation((socket, bytes) => {
          if (served.length < 2) earlyBytes += bytes.length;
          socket.data.onRawData(bytes);
        });
        const sent = Buffer.alloc(4_000_000, "0123456789a");
        const socket = connectTls({ host: "127.0.0.1", port, ca: pem("ca.pem"), ...client });
        socket.write(sent);
        await endLookup();
        let at = 0;
        for await (const part of socket) {
          expect(sent.subarray(at, at += part.length).equals(part)).toBe(true);
          if (at === sent.length) break;
        }
        expect(at).toBe(sent.length);
        // A read of 512 KiB can pass each of the two limits. Bun reports bytes encrypted and decrypted.
        expect(earlyBytes).toBeLessThan(2_700_000);
      });

      test.each([4096, 4097])("keeps %d bytes, and reads on afterwards", async (size) => {
        const { port, endLookup } = await serveWithLookup();
        const socket = connectTls({ host: "127.0.0.1", port, ca: pem("ca.pem"), ...client });
        let echoed = 0;
        socket.on("data", (part) => echoed += part.length).write("x".repeat(size));
        await endLookup();
        await until("the first echo", () => echoed === size);
        await once(socket.end("more"), "close");
        expect(echoed).toBe(size + 4);
      });

      test("keeps the client's end for later", async () => {
        using ends = spyOn(socketHandlers, "end");
        const { port, endLookup, refused, late } = await serveWithLookup();
        const reply = exchange(port, "ruok", client);
        await until("the client's end", () => ends.mock.calls.length > 0);
        await endLookup();
        expect([await reply, refused, late.at(-1)]).toEqual(["ruok", [], "ruok"]);
      });

      test.each([4097, 40_000])("knows of the client's end behind %d bytes", async (size) => {
        const { port, endLookup, late } = await serveWithLookup();
        const socket = connectTls({ host: "127.0.0.1", port, ca: pem("ca.pem"), ...client }).resume();
        const closed = once(socket, "close");
        using reads = spyOn(socketHandlers, "data");
        await once(socket, "secureConnect");
        // The end must not arrive in the read that pauses the socket.
        socket.write("x".repeat(4097));
        await until("the first read", () => reads.mock.calls.some(([, bytes]) => bytes.length === 4097));
        socket.end("x".repeat(size - 4097));
        await endLookup();
        await closed;
        expect(late.join("").replace("bystander", "").length).toBe(size);
      });

      test("passes nothing on if the name turns out wrong", async () => {
        const { port, endLookup, served, refused, counts } = await serveWithLookup();
        const [reply] = await Promise.all([exchange(port, "ruok", client), endLookup("a wrong name")]);
        expect([reply, served.length, refused[0].reason]).toEqual(["", 1, "a wrong name"]);
        expect(counts).toEqual({ pending: 0, failed: 1, exceeded: 0 });
      });
    },
  );

  test("refuses a server that ends its connection during the lookup of its name", async () => {
    const lookup = Promise.withResolvers<undefined>();
    const peers = { findCallerProblem: () => lookup.promise };
    const { port, refused, served } = await serveEcho(configOf(), "required", peers as never);
    await exchange(port, "hello", client);
    expect(refused[0].reason).toBe("the other server ended the handshake: its log says why");
    lookup.resolve(undefined);
    await new Promise(setImmediate);
    expect(served).toEqual([]);
  });

  test("does not count the refusal of a probe, unless that shows a certificate", async () => {
    const { port, served, counts } = await serveEcho(configOf());
    await exchange(port, probeName);
    expect(counts.failed).toBe(0);
    const options = { host: "127.0.0.1", port, servername: probeName, rejectUnauthorized: false, ...foreign };
    await new Promise((done) => connectTls(options).on("error", () => {}).on("close", done).resume());
    expect([served, counts.failed]).toEqual([[], 1]);
  });

  test("logs one refusal a second, with the number of the others", async () => {
    const { port, refused } = await serveEcho(configOf());
    using now = spyOn(performance, "now");
    for (const ms of [0, 999, 1000, 2000]) {
      now.mockReturnValue(ms);
      await exchange(port, "ruok");
    }
    expect(refused.map(({ othersSince = "none" }) => othersSince)).toEqual(["none", 1, "none"]);
  });

  test.each([["clients", 2000, 2000], ["servers", 256, 0]])(
    "for %s has room for %d handshakes, and then closes number %d",
    (kind, room, loser) => {
      using timers = spyOn(globalThis, "setTimeout");
      timers.mockReturnValue(0 as never);
      using cancel = spyOn(globalThis, "clearTimeout");
      const warn = mock();
      const counts = { pending: 0, failed: 0, exceeded: 0 };
      const peers = kind === "servers" ? {} : undefined;
      const gate = new TlsGate({ counts, peers, logger: { warn } } as unknown as TlsGateOptions);
      const closed: number[] = [];
      for (let at = 0; at <= room; at++) {
        gate.open({ terminate: () => closed.push(at) } as never, "10.0.0.1", 1);
      }
      expect([closed, counts.pending, warn.mock.calls.length]).toEqual([[loser], room, 1]);
      // Only a pending handshake keeps its timer, which would close the connection.
      expect(timers.mock.calls.length - cancel.mock.calls.length).toBe(room);
    },
  );

  test("closes a connection that ends before its first byte, and logs nothing", async () => {
    const { port, refused, counts } = await serveEcho(configOf());
    await once(connect({ port, host: "127.0.0.1" }).end().resume(), "end");
    expect([refused, counts]).toEqual([[], { pending: 0, failed: 0, exceeded: 0 }]);
  });

  slowTest("keeps megabytes for a client that reads late", async () => {
    const { port } = await serveEcho(configOf());
    const sent = Buffer.alloc(24_000_000, "0123456789a");
    const socket = connectTls({ host: "127.0.0.1", port, ca: pem("ca.pem"), ...client });
    await new Promise((done) => socket.write(sent, done));
    let at = 0;
    for await (const part of socket) {
      expect(sent.subarray(at, at += part.length).equals(part)).toBe(true);
      if (at === sent.length) break;
    }
    expect(at).toBe(sent.length);
  });

  test("carries several records, and ends in order", async () => {
    const { port } = await serveEcho(configOf());
    const text = "0123456789abcdef".repeat(10_000);
    expect(await exchange(port, text.slice(0, 60_000), client)).toBe(text.slice(0, 60_000));
  });

  slowTest("survives damaged handshakes and clients that say nothing", async () => {
    const { port, served } = await serveEcho(configOf());
    const random = seededRandom(3);
    await Promise.all(Array.from({ length: 200 }, async (_, round) => {
      const bytes = Uint8Array.from({ length: randomBelow(random, 300) }, () => randomBelow(random, 256));
      if (bytes.length > 2) bytes.set([0x16, 3, 1]);
      const socket = await Bun.connect({ hostname: "127.0.0.1", port, socket: { data() {} } });
      socket.write(bytes);
      await Bun.sleep(20);
      if (round % 2 === 0) socket.end();
      else socket.terminate();
    }));
    expect(served).toEqual([]);
    expect(await exchange(port, "hello", client)).toBe("hello");
  });

  test.each([["AES256", "hello"], ["AES128", ""]])(
    "with a list of cipher suites answers %s with %p",
    async (ciphers, reply) => {
      const cipherSuites = ["RSA", "ECDSA"].map((key) => `TLS_ECDHE_${key}_WITH_AES_256_GCM_SHA384`);
      const { port } = await serveEcho(configOf({ versions: ["TLSv1.2"], cipherSuites }));
      expect(await exchange(port, "hello", { ...client, ciphers })).toBe(reply);
    },
  );

  test("speaks the configured versions only", async () => {
    const { port } = await serveEcho(configOf({ versions: ["TLSv1.3"] }));
    const oldest = { ...client, maxVersion: "TLSv1.2" } as const;
    expect(await exchange(port, "hello", oldest)).toBe("");
    expect(await exchange(port, "hello", client)).toBe("hello");
  });
});

describe("two trusted authorities with the same name", () => {
  const trustStore = file(locateStore("twin_authorities.pem"));
  const cause = "several trusted authorities have the same name";
  const ask = async (suffix: string) => {
    const { port, refused } = await serveEcho(configOf({ trustStore }));
    const replies = [];
    for (const own of [pem(`twin_old${suffix}.pem`), pem(`twin_new${suffix}.pem`)]) {
      replies.push(await exchange(port, "hello", { key: own, cert: own }));
    }
    return [replies.sort(), refused.map(({ reason }) => reason)];
  };

  test("both count for certificates with an authority key identifier", async () => {
    expect(await ask("_key_id")).toEqual([["hello", "hello"], []]);
  });

  test("are named as the cause when a certificate without one is refused", async () => {
    expect(await ask("")).toEqual([
      ["", "hello"],
      [expect.stringContaining(`failure. The likely cause: ${cause}`)],
    ]);
  });

  test("are not named for another error, nor by a server that trusts only one", () => {
    const explain = (changes: Partial<TlsConfig>, error: string) =>
      new TlsIdentity(configOf(changes), silentLogger).explainSharedNames(new Error(error));
    expect(explain({ trustStore }, "certificate has expired")).toBe("");
    expect(explain({}, "certificate signature failure")).toBe("");
  });

  test.each([["twin_old.pem", 1], ["twin_old_key_id.pem", 0], ["plain.pem", 0]])(
    "make a server with %s warn %d times at its start",
    (name, count) => {
      const warn = mock();
      new TlsIdentity(configOf({ keyStore: file(locateStore(name)), trustStore }), { ...silentLogger, warn });
      expect(warn.mock.calls.map(([message]) => message.includes(cause))).toEqual(Array(count).fill(true));
    },
  );

  test("are no cause for a warning if they have the same key", () => {
    const path = join(makeTempDir(), "twice.pem");
    appendFileSync(path, new X509Certificate(pem("twin_authorities.pem")).toString().repeat(2));
    const warn = mock();
    const keyStore = file(locateStore("twin_old.pem"));
    new TlsIdentity(configOf({ keyStore, trustStore: file(path) }), { ...silentLogger, warn });
    expect(warn).not.toHaveBeenCalled();
  });
});

describe("a server's certificate", () => {
  slowTest("is replaced without a restart, and the old one stays if the new file is damaged", async () => {
    const directory = makeTempDir();
    const path = join(directory, "server.pem");
    cpSync(locateStore("plain.pem"), path);
    const config = configOf({ keyStore: file(path) });
    const errors: LogFields[] = [];
    const logger = {
      ...silentLogger,
      error: (_message: string, fields: LogFields = {}) => void errors.push(fields),
    };
    const identity = new TlsIdentity(config, logger);
    const first = identity.options;
    await Bun.write(path, "half a file");
    await Bun.sleep(1100);
    expect(identity.options).toBe(first);
    expect(errors).toHaveLength(1);
    cpSync(locateStore("client.pem"), path);
    await Bun.sleep(1100);
    expect(identity.options).not.toBe(first);
  });

  test("stays in use if its directory cannot be searched any more", () => {
    using now = spyOn(performance, "now");
    now.mockReturnValue(0);
    const link = join(makeTempDir(), "stores");
    symlinkSync(locateStore("."), link);
    const identity = new TlsIdentity(configOf({ keyStore: file(join(link, "plain.pem")) }), silentLogger);
    const { options } = identity;
    unlinkSync(link);
    symlinkSync(link, link);
    now.mockReturnValue(1000);
    expect(identity.options).toBe(options);
  });

  test.each(["keyStore", "trustStore"] as const)(
    "is read again a second after its %s has changed",
    (store) => {
      using now = spyOn(performance, "now");
      now.mockReturnValue(0);
      const path = join(makeTempDir(), "store.pem");
      cpSync(locateStore("foreign.pem"), path);
      const identity = new TlsIdentity(configOf({ [store]: file(path) }), silentLogger);
      let { options } = identity;
      const isNewAt = (ms: number) => {
        now.mockReturnValue(ms);
        return options !== (options = identity.options);
      };
      expect(isNewAt(1000)).toBe(false);
      appendFileSync(path, "\n");
      expect([1999, 2000, 3000].map(isNewAt)).toEqual([false, true, false]);
    },
  );

  test.skipIf(process.platform === "win32")(
    "is read again after chmod, and not after a change of only the ctime",
    () => {
      using now = spyOn(performance, "now");
      let ms = 0;
      now.mockImplementation(() => ms);
      const path = join(makeTempDir(), "store.pem");
      writeFileSync(path, pem("plain.pem"), { mode: 0o600 });
      const identity = new TlsIdentity(configOf({ keyStore: file(path) }), silentLogger);
      const isNewAfter = (change: () => void) => {
        const before = identity.options;
        change();
        ms += 1000;
        return identity.options !== before;
      };
      expect(isNewAfter(() => chmodSync(path, 0o600))).toBe(false);
      expect(isNewAfter(() => chmodSync(path, 0o640))).toBe(true);
      if (process.getuid!() !== 0) return;
      expect([isNewAfter(() => chownSync(path, 1, -1)), isNewAfter(() => chownSync(path, -1, 1))]).toEqual([
        true,
        true,
      ]);
    },
  );

  test("is checked by the timer in the thread pool. While that hangs, nothing else looks at the files", async () => {
    using now = spyOn(performance, "now");
    now.mockReturnValue(0);
    using intervals = spyOn(globalThis, "setInterval");
    const path = join(makeTempDir(), "store.pem");
    cpSync(locateStore("plain.pem"), path);
    const identity = new TlsIdentity(configOf({ keyStore: file(path) }), silentLogger);
    const fire = intervals.mock.calls[0][0] as () => Promise<void>;
    const { options } = identity;
    using blocking = spyOn(FileStamps.prototype, "readSync");
    await fire();
    expect(identity.options).toBe(options);

    const answer = Promise.withResolvers<string>();
    using asking = spyOn(FileStamps.prototype, "read").mockReturnValue(answer.promise);
    const hanging = fire();
    now.mockReturnValue(120_000);
    await fire();
    expect(identity.options).toBe(options);
    answer.resolve("another stamp");
    await hanging;
    expect(identity.options).not.toBe(options);
    expect([asking.mock.calls.length, blocking.mock.calls.length]).toEqual([1, 0]);
    now.mockReturnValue(121_000);
    expect([identity.options, blocking.mock.calls.length]).toEqual([expect.anything(), 1]);
  });

  slowTest("is named in the log 30, 7 and 1 days before it expires", async () => {
    const expiresMs = Date.parse(new X509Certificate(pem("server.pem")).validTo);
    const warnings: unknown[] = [];
    const logger = {
      ...silentLogger,
      warn: (message: string, { days }: LogFields = {}) => void warnings.push([message, days]),
    };
    let daysLeft = 20.5;
    const expiry = new ExpiryWarnings(logger, () => expiresMs - daysLeft * 86_400_000);
    const identity = new TlsIdentity(configOf(), logger, expiry);
    for (const days of [15.5, 6.5]) {
      daysLeft = days;
      await Bun.sleep(1100);
      expect(identity.options).toBeDefined();
    }
    const own = "This server's certificate expires soon",
      trusted = "The last trusted CA certificate expires soon";
    expect(warnings).toEqual([[own, 20], [trusted, 20], [own, 6], [trusted, 6]]);
  });

  for (
    const [name, changes, reason] of [
      [
        "a missing file",
        { keyStore: file("/none.p12") },
        "/none.p12: the file set in ssl.keyStore.location cannot be read: there is no such file",
      ],
      [
        "a wrong password",
        { keyStore: { ...file(locateStore("keytool.p12")), password: "x" } },
        "the password is wrong",
      ],
      [
        "a wrong password for a key",
        { keyStore: { ...file(locateStore("encrypted.pem")), password: "x" } },
        "password",
      ],
      ["a missing password file", {
        keyStore: { ...file(locateStore("keytool.p12")), passwordPath: "/none" },
      }, "passwordPath cannot be read"],
      ["a key store without a key", { keyStore: file(locateStore("ca.pem")) }, "has no private key"],
      [
        "an unknown cipher",
        { cipherSuites: ["TLS_NULL"] },
        "ssl.ciphersuites: TLS_NULL is unknown or outdated",
      ],
    ] as const
  ) {
    test(`stops the start: ${name}`, () => {
      let message = "";
      try {
        new TlsIdentity(configOf(changes), silentLogger);
      } catch (error) {
        if (error instanceof ConfigError) ({ message } = error);
      }
      expect(message).toContain(reason);
    });
  }
});
