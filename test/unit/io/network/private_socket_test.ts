import { describe, expect, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { ListenError, type Socket } from "../../../../src/base/network.ts";
import {
  describeSocketError,
  dialUnixSocket,
  listenOnUnixSocket,
  PrivateSocket,
  removePlace,
  type SocketPlace,
} from "../../../../src/io/network/private_socket.ts";
import { onCleanUp } from "../../../kit/runner/clean_up.ts";
import { failure } from "../../../kit/failure.ts";
import { Side } from "./network_suite.ts";

function listen(): PrivateSocket {
  const own = new PrivateSocket("workers");
  onCleanUp(() => own.close());
  const accept = (socket: Socket) => {
    const side = new Side(socket);
    side.onBytes = () => socket.write(new TextEncoder().encode("back"));
    return side;
  };
  own.listen((path) => listenOnUnixSocket(path, accept).close);
  return own;
}

/** @returns A function that sends bytes on a new connection, gives the answer, and ends the connection. */
async function dial(place: SocketPlace): Promise<() => Promise<string>> {
  let side: Side;
  const socket = await dialUnixSocket(place, (one) => side = new Side(one));
  return async () => {
    let answer = "";
    side.onBytes = (bytes) => answer += new TextDecoder().decode(bytes);
    socket.write(new TextEncoder().encode("there"));
    await side.until(() => answer.length >= 4);
    socket.end();
    await side.closed();
    return answer;
  };
}

describe.skipIf(process.platform === "win32")("a private socket", () => {
  test("carries bytes both ways, is open to this user only, and leaves no file", async () => {
    const own = listen();
    expect(statSync(dirname(own.place.path)).mode & 0o777).toBe(0o700);
    expect(await (await dial(own.place))()).toBe("back");
    expect(own.restore()).toBe(false);
    own.close();
    expect(existsSync(dirname(own.place.path))).toBe(false);
    await failure(dial(own.place));
  });

  test.each([
    ["file", (path: string) => rmSync(path)],
    ["directory", (path: string) => rmSync(dirname(path), { recursive: true })],
  ])("moves to a new directory if its %s was removed, and keeps its connections", async (_, remove) => {
    const own = listen();
    const { path } = own.place;
    const askEarlier = await dial(own.place);
    remove(path);
    expect(own.restore()).toBe(true);
    expect(existsSync(dirname(path))).toBe(false);
    expect(statSync(dirname(own.place.path)).mode & 0o777).toBe(0o700);
    expect([await askEarlier(), await (await dial(own.place))()]).toEqual(["back", "back"]);
  });

  test("is neither dialled nor removed if its directory has another owner", async () => {
    const { path, owner } = listen().place;
    const taken = { path, owner: owner + 1 };
    expect((await failure(dial(taken))).message).toEndWith("its directory was removed");
    removePlace(taken);
    expect(readdirSync(dirname(path))).toEqual(["workers"]);
  });

  test("leaves a directory that has another owner, although a socket is there", () => {
    const own = listen();
    const { path, owner } = own.place;
    onCleanUp(() => removePlace({ path, owner }));
    Object.assign(own.place, { owner: owner + 1 });
    expect(own.restore()).toBe(true);
    expect(own.place.path).not.toBe(path);
    expect(existsSync(dirname(path))).toBe(true);
  });

  test("needs only its directory until it listens", () => {
    const own = new PrivateSocket("workers");
    onCleanUp(() => own.close());
    expect(own.restore()).toBe(false);
    removePlace(own.place);
    expect([own.restore(), existsSync(dirname(own.place.path))]).toEqual([true, true]);
  });

  test("stops each listener once, and leaves no directory if it cannot listen again", () => {
    const own = new PrivateSocket("workers");
    const [tried, stopped] = [[] as string[], [] as string[]];
    // No file is made, so the socket always seems to be missing.
    own.listen((path) => {
      if (tried.push(path) === 2) throw new ListenError("EMFILE", "Too many open files");
      return () => stopped.push(path);
    });
    expect(() => own.restore()).toThrow(ListenError);
    expect([own.place.path, stopped]).toEqual([tried[0], []]);
    own.restore();
    own.close();
    own.close();
    expect(stopped).toEqual([tried[0], tried[2]]);
    expect(tried.map((path) => existsSync(dirname(path)))).toEqual([false, false, false]);
  });

  test("that cannot be made is a fault of the machine; any other exception is a bug", async () => {
    const { path } = listen().place;
    const error = await failure(Promise.try(() => mkdirSync(`${path}/below`)));
    expect(describeSocketError(error)).toContain("check that it can create files there");
    expect(describeSocketError(new ListenError("EMFILE", "Too many open files"))).not.toContain("bug");
    expect(describeSocketError(new TypeError("unexpected"))).toStartWith("this is a bug in zoon: TypeError");
  });
});
