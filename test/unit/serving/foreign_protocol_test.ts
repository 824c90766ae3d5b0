import { expect, test } from "bun:test";
import { detectForeignProtocol } from "../../../src/serving/foreign_protocol.ts";

test.each([
  ["GET / HTTP/1.1\r\n", "HTTP"],
  ["POST /commands HTTP/1.1\r\n", "HTTP"],
  ["\x16\x03\x01\x02\x00", "TLS"],
  ["\x7f\x7f\x7f\x7f", undefined],
  ["\x00\x00\x00\x2d", undefined],
])("a connection that begins with %p is recognised as %p", (start, protocol) => {
  expect(detectForeignProtocol(Buffer.from(start, "latin1").readInt32BE(0))).toBe(protocol as "HTTP");
});
