/** Dials and ports whose fate the test decides, in place of Bun. `bun_network_test.ts` has real ones. */
import { afterEach, describe, expect, jest, mock, spyOn, test } from "bun:test";
import { ignoringEvents } from "../../../../src/base/network.ts";
import { BunNetwork, type BunNetworkOptions, filesReserved } from "../../../../src/io/network/bun_network.ts";
import { BunSocket, type RawEvents, type RawSocket } from "../../../../src/io/network/bun_socket.ts";
import * as systemNames from "../../../../src/io/network/system_names.ts";
import * as tlsDial from "../../../../src/io/tls/tls_dial.ts";
import { failure } from "../../../kit/failure.ts";

type Handlers = Bun.SocketHandler<RawEvents>;

const sockets: RawSocket[] = [];

afterEach(() => {
  for (const raw of sockets.splice(0)) raw.data?.onRawClose(undefined);
  mock.restore();
  jest.useRealTimers();
});

function makeRawSocket(): RawSocket {
  const methods = { terminate: mock(), setKeepAlive: mock(), setNoDelay: mock() };
  sockets.push({ remoteAddress: "127.0.0.1", ...methods } as unknown as RawSocket);
  return sockets.at(-1)!;
}

const makeError = (code: string) => Object.assign(new Error(code), { code });

/** Begins a dial with a timeout of 1 s, under fake timers. */
async function beginDial(options: BunNetworkOptions = {}) {
  const network = new BunNetwork(options);
  const addressChange = new AbortController();
  const called = Promise.withResolvers<Handlers>();
  spyOn(network.names, "dial").mockImplementation((host, _port, timeoutMs, dial) => {
    jest.useFakeTimers();
    return dial(host, timeoutMs, addressChange.signal);
  });
  const connect = ({ socket }: { socket: Handlers }) => (called.resolve(socket), new Promise(() => {}));
  spyOn(Bun, "connect").mockImplementation(connect as never);
  const owner = mock(() => ignoringEvents);
  const dialed = network.dial("127.0.0.1", 1, 1000, owner);
  const isArmed = () => jest.getTimerCount() > 0 || addressChange.signal.onabort !== null;
  return { dialed, owner, addressChange, isArmed, handlers: await called.promise, raw: makeRawSocket() };
}

describe("a dial", () => {
  test.each([false, true])("that succeeds cannot be given up any more; keepalive: %p", async (isOn) => {
    const { dialed, isArmed, handlers, raw } = await beginDial({ dialKeepAlive: isOn });
    expect(isArmed()).toBe(true);
    handlers.open!(raw);
    expect(isArmed()).toBe(false);
    expect(raw.setKeepAlive).toHaveBeenCalledTimes(Number(isOn));
    expect(await dialed).toBe(raw.data as BunSocket);
  });

  test("that is refused leaves no timer", async () => {
    const { dialed, isArmed, handlers, raw } = await beginDial();
    handlers.connectError!(raw, makeError("ECONNREFUSED"));
    expect(isArmed()).toBe(false);
    expect((await failure(dialed)).message).toBe("Cannot connect to 127.0.0.1:1: ECONNREFUSED");
  });

  test.each(["no answer within 1000 ms", "the host name now resolves to a different address"])(
    "that is given up drops a connection that comes late: %s",
    async (reason) => {
      const { dialed, owner, addressChange, isArmed, handlers, raw } = await beginDial();
      if (reason.startsWith("no answer")) jest.advanceTimersByTime(1000);
      else addressChange.abort();
      expect(isArmed()).toBe(false);
      handlers.open!(raw);
      expect(raw.terminate).toHaveBeenCalledTimes(1);
      expect(owner).not.toHaveBeenCalled();
      expect((await failure(dialed)).message).toEndWith(reason);
    },
  );
});

describe("a dial with TLS", () => {
  async function beginHandshake() {
    const handshake = spyOn(tlsDial, "dialSecurely").mockImplementation(() => {});
    const watch = mock();
    const dial = await beginDial({ dialTls: { identity: { watch } } as unknown as tlsDial.DialTls });
    dial.handlers.open!(dial.raw);
    return { ...dial, watch, end: handshake.mock.calls[0][2] };
  }

  test("that succeeds has the peer's certificate, and is closed if that is revoked", async () => {
    const certificate = { subject: "CN=zk2", issuer: "CN=CA", serial: "1" };
    const { dialed, isArmed, watch, end } = await beginHandshake();
    end.done(makeRawSocket(), certificate);
    expect(isArmed()).toBe(false);
    jest.useRealTimers();
    expect(await dialed).toBe(watch.mock.calls[0][0]);
    expect(await dialed).toMatchObject({ certificate });
  });
});

describe("a port", () => {
  /** @param codes Errors of the first attempts to listen. @returns The options of all attempts. */
  function failToListen(...codes: string[]): { hostname: string; reusePort?: true; socket: Handlers }[] {
    const attempts: ReturnType<typeof failToListen> = [];
    const listen = (options: typeof attempts[number]) => {
      attempts.push(options);
      if (codes.length > 0) throw makeError(codes.shift()!);
      return { port: 1, stop() {} };
    };
    spyOn(Bun, "listen").mockImplementation(listen as never);
    return attempts;
  }

  const accept = () => ignoringEvents;

  test("for all addresses is opened for IPv4 if the machine has no IPv6, and only then", async () => {
    spyOn(systemNames, "listensOnIpv6").mockReturnValue(true);
    const attempts = failToListen("EACCES", "EAFNOSUPPORT");
    expect(await failure(new BunNetwork().listen("", 1, accept))).toMatchObject({ code: "EACCES" });
    await new BunNetwork().listen("", 1, accept);
    expect(attempts.map(({ hostname }) => hostname)).toEqual(["::", "::", "0.0.0.0"]);
  });

  test("is shared only after it was free, for which the first process waits 2 s", async () => {
    let nowMs = 0;
    spyOn(performance, "now").mockImplementation(() => nowMs += 1500);
    const listen = () => new BunNetwork().listen("127.0.0.1", 1, accept, "first");
    const attempts = failToListen("EACCES", "EADDRINUSE", "EADDRINUSE", "EADDRINUSE");
    expect([(await failure(listen())).message, attempts.length]).toEqual([
      expect.stringMatching("EACCES"),
      1,
    ]);
    expect([(await failure(listen())).message, attempts.length]).toEqual([
      expect.stringMatching("in use"),
      3,
    ]);
    await listen();
    expect(attempts.slice(3).map(({ reusePort }) => reusePort)).toEqual([undefined, undefined, true]);
  });

  test.each([false, true])("gives its connections keepalive: %p", async (keepAlive) => {
    const attempts = failToListen();
    await new BunNetwork({ keepAlive }).listen("127.0.0.1", 1, accept);
    const raw = makeRawSocket();
    attempts[0].socket.open!(raw);
    expect(raw.setKeepAlive).toHaveBeenCalledTimes(Number(keepAlive));
  });
});

test("the network is full above its file descriptors, until a tenth of them is free again", () => {
  const networks = [new BunNetwork({ openFilesMax: filesReserved + 100 }), new BunNetwork()];
  const { openCount } = BunSocket;
  const answers = [100, 101, 91, 90, 100].map((count) => {
    BunSocket.openCount = count;
    return networks.filter(({ isFull }) => isFull).length;
  });
  BunSocket.openCount = openCount;
  expect(answers).toEqual([0, 1, 1, 0, 0]);
});
