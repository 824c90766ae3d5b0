import { expect, test } from "bun:test";
import { HelloQueue } from "../../../../src/io/tls/hello_queue.ts";

const [clients, election, https] = [{}, {}, {}];

function queueOf(...ports: (readonly [port: object, hellos: string])[]): HelloQueue<string> {
  const queue = new HelloQueue<string>();
  for (const [port, hellos] of ports) for (const hello of hellos) queue.add(port, hello);
  return queue;
}

const takeTurns = (queue: HelloQueue<string>, ...reads: number[]) =>
  reads.map((count) => queue.takeForTurn(count).join(""));

test("a turn takes four hellos: the oldest and the newest alternate", () => {
  const queue = queueOf([clients, "abcdefghi"]);
  expect(takeTurns(queue, 0, 4, 0, 0)).toEqual(["aibh", "cgdf", "e", ""]);
  expect(queue.isEmpty).toBe(true);
});

test("a turn takes one hello if Bun has used its five reads, and they still alternate", () => {
  expect(takeTurns(queueOf([clients, "abcdefg"]), 5, 5, 6, 0)).toEqual(["a", "g", "b", "fced"]);
});

test("the ports alternate, also from one turn to the next", () => {
  const makeQueue = () => queueOf([clients, "abcde"], [election, "12"], [https, "X"]);
  expect(takeTurns(makeQueue(), 0, 0)).toEqual(["a1Xe", "2bdc"]);
  expect(takeTurns(makeQueue(), 5, 5, 5, 5)).toEqual(["a", "1", "X", "e"]);
});

test("the oldest hellos are taken, however many new ones come", () => {
  const queue = queueOf([clients, "abcd"]);
  const taken = Array.from({ length: 8 }, () => {
    for (const hello of "...") queue.add(clients, hello);
    return queue.takeForTurn(5);
  });
  expect(taken.join("")).toBe("a.b.c.d.");
});

test("a removed hello is not taken, and an unknown one removes no other", () => {
  const queue = queueOf([clients, "abc"], [election, "1"]);
  for (const [port, hello] of [[clients, "b"], [clients, "?"], [election, "1"], [https, "a"]] as const) {
    queue.remove(port, hello);
  }
  expect(takeTurns(queue, 0)).toEqual(["ac"]);
});

test("a removed port returns its hellos, and the others stay", () => {
  const queue = queueOf([clients, "abc"], [election, "1"]);
  expect([queue.removePort(clients), queue.removePort(https)]).toEqual([["a", "b", "c"], []]);
  expect(takeTurns(queue, 0)).toEqual(["1"]);
});
