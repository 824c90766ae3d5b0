import { describe, expect, test } from "bun:test";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { askLauncher } from "../../../../cli/lib/local_ensemble/control_client.ts";
import type { ControlReply, ControlRequest } from "../../../../cli/lib/local_ensemble/control_protocol.ts";
import { serveControl } from "../../../../cli/ensemble/control_server.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { view } from "./_view.ts";
import { expectFailure } from "../../../kit/failure.ts";

const scratch = makeTempDir();

let directories = 0;
/** In a directory whose path alone is longer than the 107 bytes that a socket's whole path may have. */
function freshPath(): string {
  const directory = join(scratch, "long".repeat(30), String(++directories));
  mkdirSync(directory, { recursive: true });
  return join(directory, "control.sock");
}

/** Sends raw text and gives the whole answer. */
function send(path: string, text: string): Promise<string> {
  return new Promise((done) => {
    let answer = "";
    const socket = connect(path, () => socket.end(text));
    socket.setEncoding("utf8").on("data", (chunk) => answer += chunk);
    socket.on("error", () => {});
    socket.on("close", () => done(answer));
  });
}

describe("commands", () => {
  test("call a server a node on the socket, as the last release does", async () => {
    const path = freshPath();
    const control = await serveControl(path, (request) => {
      expect(request).toEqual({ command: "kill", servers: ["2"] });
      return Promise.resolve({ kind: "results", results: [{ server: 2, done: true, message: "" }] });
    });
    expect(await send(path, '{"command":"kill","nodes":["2"]}\n'))
      .toBe('{"kind":"results","results":[{"node":2,"done":true,"message":""}]}\n');
    await control.close();
  });

  test("reach the launcher, and its answers come back", async () => {
    const path = freshPath();
    const heard: ControlRequest[] = [];
    const status: ControlReply = { kind: "status", pid: 1, upMs: 2, servers: [view(1, "leader")] };
    const control = await serveControl(path, (request) => {
      heard.push(request);
      return Promise.resolve(status);
    });
    expect(await askLauncher(dirname(path), { command: "status" })).toEqual(status);
    expect(await askLauncher(dirname(path), { command: "kill", servers: ["1", "leader"] })).toEqual(status);
    expect(heard).toEqual([{ command: "status" }, { command: "kill", servers: ["1", "leader"] }]);
    await control.close();
    expect(existsSync(path)).toBe(false);
  });

  test("find no launcher if there is none, or if it was killed and left its socket", async () => {
    expect(await askLauncher(dirname(freshPath()), { command: "status" })).toBeUndefined();
    const left = freshPath();
    writeFileSync(left, "");
    expect(await askLauncher(dirname(left), { command: "status" })).toBeUndefined();
    const control = await serveControl(left, () => Promise.resolve({ kind: "down" }));
    expect(await askLauncher(dirname(left), { command: "down" })).toEqual({ kind: "down" });
    await control.close();
  });

  test("that are malformed are refused, and later ones still work", async () => {
    const path = freshPath();
    const control = await serveControl(path, () => Promise.resolve({ kind: "down" }));
    for (const text of ["nonsense\n", '{"command":"explode"}\n', '{"command":"kill","nodes":[]}\n']) {
      expect(JSON.parse(await send(path, text))).toMatchObject({ kind: "refused" });
    }
    expect(await send(path, "")).toBe("");
    expect(await send(path, "no end")).toBe("");
    expect(await askLauncher(dirname(path), { command: "down" })).toEqual({ kind: "down" });
    await control.close();
  });

  test("that are pending are answered before the launcher ends", async () => {
    const path = freshPath();
    const asked = Promise.withResolvers<void>();
    const go = Promise.withResolvers<void>();
    const control = await serveControl(path, async () => {
      asked.resolve();
      await go.promise;
      return { kind: "down" };
    });
    const answer = askLauncher(dirname(path), { command: "down" });
    await asked.promise;
    go.resolve();
    await control.close();
    expect(await answer).toEqual({ kind: "down" });
  });

  test("fail with a message if the launcher ends, or if its answer is malformed", async () => {
    const path = freshPath();
    const control = await serveControl(
      path,
      () => Promise.resolve({ kind: "other" } as unknown as ControlReply),
    );
    await expectFailure(askLauncher(dirname(path), { command: "status" }), "another version of zoon");
    await control.close();
  });
});
