/** Data of znodes as bytes, text and JSON. */
import { expect, test } from "bun:test";
import { inspect } from "node:util";
import { MarshallingError } from "../../../src/client/errors.ts";
import { ReadContent } from "../../../src/client/znode_content.ts";
import type { NodeContent } from "../../../src/client/types.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { dataBody } from "../../kit/memory/scripted_servers.ts";
import { connectFake } from "./session.ts";

async function read(text: string): Promise<NodeContent> {
  const { world, client, connection } = await connectFake();
  const answer = client.getData("/a");
  await world.settle();
  connection.reply(connection.expect(OpCode.getData), { body: dataBody(text, 3) });
  return await answer;
}

test("data is there as bytes, as text and as JSON", async () => {
  const { data, text, stat } = await read('{"port":80,"name":"né"}');
  expect(data).toEqual(new TextEncoder().encode('{"port":80,"name":"né"}'));
  expect([text, stat.version]).toEqual(['{"port":80,"name":"né"}', 3]);
  expect((await read(text)).json<{ port: number }>().port).toBe(80);
});

test("data that is not JSON is an error that names the znode", async () => {
  const node = await read("{oops");
  expect(() => node.json()).toThrow(MarshallingError);
  expect(() => node.json()).toThrow('json "/a": the znode\'s data is not JSON: ');
});

test('a znode without data has the text "" and no JSON', async () => {
  const { stat } = await read("");
  const node = new ReadContent(null, stat, "/a");
  expect([node.data, node.text]).toEqual([null, ""]);
  expect(() => node.json()).toThrow(MarshallingError);
});

test("logged, text is text and other data is bytes", async () => {
  const node = await read("hello");
  expect(inspect(node)).toContain("data: 'hello'");
  const binary = new ReadContent(Uint8Array.of(0xff, 0x01), node.stat, "/a");
  expect(inspect(binary)).toContain("[ 255, 1 ]");
  expect(inspect(new ReadContent(null, node.stat, "/a"))).toContain("data: null");
});
