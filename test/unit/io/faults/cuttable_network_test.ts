import { describe, expect, test } from "bun:test";
import type { Network, Socket, SocketEvents } from "../../../../src/base/network.ts";
import { CuttableNetwork } from "../../../../src/io/faults/cuttable_network.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { MemoryNetwork } from "../../../kit/memory/memory_network.ts";

/** What one side of a connection has heard. */
class Side implements SocketEvents {
  socket!: Socket;
  heard = "";
  isClosed = false;
  drains = 0;
  readonly open = (socket: Socket): SocketEvents => {
    this.socket = socket;
    return this;
  };
  onData(bytes: Uint8Array): void {
    this.heard += new TextDecoder().decode(bytes);
  }
  onDrain(): void {
    this.drains++;
  }
  onClose(): void {
    this.isClosed = true;
  }
  say(text: string): void {
    this.socket.write(new TextEncoder().encode(text));
  }
}

/** A server that can be cut off, connected to another one. */
async function connected() {
  const inner = new MemoryNetwork();
  const network = new CuttableNetwork(inner);
  const [own, other] = [new Side(), new Side()];
  await inner.listen("", 1, other.open);
  const dialled = network.dial("", 1, 1000, own.open);
  await inner.settle();
  await dialled;
  return { inner, network, own, other };
}

describe("a server that is cut off", () => {
  test("sends and hears nothing until the cut heals, and then everything in order", async () => {
    const { inner, network, own, other } = await connected();
    own.say("a");
    other.say("1");
    await inner.settle();
    network.setCut(true);
    own.say("b");
    other.say("2");
    own.say("c");
    await inner.settle();
    expect([own.heard, other.heard]).toEqual(["1", "a"]);
    network.setCut(false);
    own.say("d");
    await inner.settle();
    expect([own.heard, other.heard]).toEqual(["12", "abcd"]);
  });

  test("is told when the bytes that waited for the end of the cut are sent", async () => {
    const { network, own } = await connected();
    network.setCut(true);
    own.say("a");
    expect(own.drains).toBe(0);
    network.setCut(false);
    expect(own.drains).toBe(1);
  });

  test("closes connections, which the others notice when it heals", async () => {
    const { inner, network, own, other } = await connected();
    network.setCut(true);
    own.socket.destroy();
    await inner.settle();
    expect([own.isClosed, other.isClosed]).toEqual([true, false]);
    network.setCut(false);
    await inner.settle();
    expect(other.isClosed).toBe(true);
  });

  test("does not notice that the other side has closed", async () => {
    const { inner, network, own, other } = await connected();
    network.setCut(true);
    other.socket.end();
    await inner.settle();
    expect(own.isClosed).toBe(false);
    network.setCut(false);
    expect(own.isClosed).toBe(true);
  });

  test("cannot connect, unless it heals in time", async () => {
    const { inner, network } = await connected();
    network.setCut(true);
    await expectFailure(network.dial("", 1, 1, new Side().open), "cut off");
    const late = new Side();
    const dialled = network.dial("", 1, 10_000, late.open);
    await inner.settle();
    network.setCut(false);
    await inner.settle();
    await dialled;
    late.say("here");
    expect(inner.openConnections).toBe(2);
  });
});

describe("a connection", () => {
  const peer = {
    remoteAddress: "10.0.0.2",
    remotePort: 4000,
    certificate: { subject: "CN=zk2", issuer: "CN=CA", serial: "1" },
  };

  /**
   * Plays calls on an accepted connection: `cut`, `heal`, the owner's calls, and the network's events.
   *
   * @returns The same words, each followed by the calls that it has caused in brackets.
   */
  async function play(words: string): Promise<string> {
    const calls: string[] = [];
    const record = (names: string) =>
      Object.fromEntries(names.split(" ").map((name) => [name, () => (calls.push(name), 0)]));
    const real = { ...peer, ...record("write end destroy pause resume") } as unknown as Socket;
    let link!: Record<string, (bytes: Uint8Array) => void>;
    const listen = (_host: string, _port: number, accept: (socket: Socket) => never) => link = accept(real);
    const network = new CuttableNetwork({ listen } as unknown as Network);
    const played: string[] = [];
    for (const word of words.split(" ")) {
      if (word === "cut" || word === "heal") network.setCut(word === "cut");
      else if (word !== "accept") link[word](Uint8Array.of(1));
      else network.listen("", 1, () => record("onData onDrain onClose") as unknown as SocketEvents);
      await Promise.resolve();
      played.push(calls.length === 0 ? word : `${word}(${calls.splice(0)})`);
    }
    expect(link).toMatchObject(peer);
    return played.join(" ");
  }

  test.each([
    [
      "passes everything on without a cut",
      "accept write(write) pause(pause) resume(resume) end(end) destroy(destroy)",
    ],
    [
      "passes each event on without a cut",
      "accept onData(onData) onDrain(onDrain) onClose(onClose) onData cut",
    ],
    ["that is accepted during a cut is cut", "cut accept(pause) cut onData onDrain heal(onData,resume)"],
    ["that its owner has paused stays paused", "accept cut(pause) pause heal resume(resume)"],
    ["is read only after the cut", "accept pause(pause) cut(pause) resume heal(resume)"],
    [
      "sends what came before its end",
      "accept cut(pause) write end(onClose) write destroy heal(write,end,resume)",
    ],
    [
      "tells its owner once that it has ended",
      "accept cut(pause) destroy(onClose) onData onClose heal(destroy)",
    ],
  ])("%s", async (_, expected) => {
    expect(await play(expected.replaceAll(/\(.*?\)/g, ""))).toBe(expected);
  });
});
