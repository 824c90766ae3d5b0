import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { findLeftovers } from "./leftovers.ts";
import { revealFields } from "./private_fields.ts";

const source = `class Nothing {}

class Connection {
  bytes = 0;
}

class Queue {
  readonly #waiting = new Set<object>();
  #bytes = 0;
  #lastMs = 0;
  #newest: object | null = null;

  add(): void {
    this.#waiting.add(this.#newest = new Connection());
    this.#bytes += 5;
    this.#lastMs = 7;
  }

  clear(): void {
    this.#waiting.clear();
    this.#newest = null;
    this.#bytes = 0;
  }
}

export class Server {
  readonly #parts = { queue: new Queue() };

  get queue(): Queue {
    return this.#parts.queue;
  }
}
`;

test("private counters, tables and references of a class that nobody has named are leftovers", async () => {
  const directory = makeTempDir();
  writeFileSync(join(directory, "made_up_server.ts"), source);
  revealFields(/made_up_server\.ts$/);
  const server = new (await import(join(directory, "made_up_server.ts"))).Server();
  server.queue.add();
  expect(findLeftovers(server))
    .toEqual(["Queue.#waiting has 1 entries", "Queue.#bytes is 5", "Queue.#newest holds a Connection"]);
  server.queue.clear();
  expect(findLeftovers(server)).toEqual([]);
});

test("a server whose fields cannot be read does not pass", () => {
  expect(() => findLeftovers({})).toThrow("revealFields");
});
