import { describe, expect, test } from "bun:test";
import type { Socket, SocketEvents } from "../../../src/base/network.ts";
import { CuttableNetwork } from "../../../src/io/network/cuttable_network.ts";
import { expectFailure } from "../../kit/failure.ts";
import { MemoryNetwork } from "../../kit/memory_network.ts";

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
