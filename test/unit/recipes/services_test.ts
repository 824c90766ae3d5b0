import { expect, test } from "bun:test";
import { instanceFromJson } from "../../../src/recipes/_service_instance.ts";
import { uriOf } from "../../../src/recipes/services.ts";

/** An instance as another program may have written it. */
const readInstance = (fields: object) =>
  instanceFromJson(new TextEncoder().encode(JSON.stringify({ name: "api", id: "1", ...fields })))!;

/** Parses Curator's notation, such as `{scheme}://{address}`. */
const parseSpec = (text: string) => ({
  parts: text.split(/[{}]/).map((value, index) => ({ value, variable: index % 2 === 1 })),
});
const uriSpec = parseSpec("{scheme}://{address}:{port}/{name}");

test.each<[string, object, string?]>([
  ["http://[fd00::7]:8080", { address: "fd00::7", port: 8080 }, undefined],
  ["http://[::1]:80", { address: "::1", port: 80 }, undefined],
  ["http://[::1]:80", { address: "[::1]", port: 80 }, undefined],
  ["http://[fe80::1%25eth0]", { address: "fe80::1%eth0" }, undefined],
  ["http://host", { address: "host" }, undefined],
  ["https://host:443", { address: "host", port: 80, sslPort: 443 }, undefined],
  ["http://host:80", { address: "host", port: 80, sslPort: 443 }, "http"],
  ["wss://host:443", { address: "host", port: 80, sslPort: 443 }, "wss"],
  ["redis://host:80", { address: "host", port: 80, sslPort: 443 }, "redis"],
  ["https://host:80", { address: "host", port: 80 }, "https"],
  ["http://[fd00::7]:80/api", { address: "fd00::7", port: 80, uriSpec }, undefined],
  ["http://[fd00::7]", { address: "fd00::7", uriSpec: parseSpec("http://[{address}]") }, undefined],
  ["http://host/api", { address: "host", uriSpec }, undefined],
  ["http://host:80", { address: "host", port: 80, uriSpec: "broken", serviceType: 7 }, undefined],
])("uriOf gives %s", (expected, fields, scheme) => {
  expect(uriOf(readInstance(fields), scheme)).toBe(expected);
});

test("uriOf refuses an instance without an address", () => {
  expect(() => uriOf(readInstance({ port: 80 }))).toThrow("neither address nor uriSpec");
});
