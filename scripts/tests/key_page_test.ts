import { readFileSync } from "node:fs";
import { expect, test } from "bun:test";
import { keyPage, keyPageFile } from "../key_page.ts";
import { workingKeys } from "../key_texts.ts";
import { knownKeyOf, prometheusProvider } from "../../src/config/keys.ts";
import { load } from "../../test/kit/load_config.ts";

test('the page of keys is up to date: "bun scripts/key_page.ts" writes it', () => {
  expect(readFileSync(keyPageFile, "utf8")).toBe(keyPage());
});

test("a key that is set to the default on the page changes nothing", () => {
  const stores = ["ssl.", "ssl.quorum.", "metricsProvider.ssl."]
    .map((prefix) => `${prefix}keyStore.location=/k\n${prefix}trustStore.location=/t\n`).join("");
  const base =
    `dataDir=/d\nclientPort=1\nsecureClientPort=2\ninitLimit=5\nsyncLimit=2\nsslQuorum=true\nadmin.enableServer=true
metricsProvider.className=${prometheusProvider}\nmetricsProvider.httpsPort=3\n${stores}server.1=a:4:5\nserver.2=b:4:5\n`;
  const configWith = (line: string) => ({ ...load({ cfg: base + line, serverId: 1 }).config, settings: {} });
  const lines = Object.values(workingKeys).flatMap(Object.entries).flatMap(([key, [byDefault]]) => {
    const [, value] = /^`([^`]+)`$/.exec(byDefault) ?? [];
    return value === undefined || knownKeyOf(value) !== undefined || base.includes(`\n${key}=`)
      ? []
      : `${key}=${value}`;
  });
  expect(lines.length).toBeGreaterThan(60);
  expect(lines.filter((line) => !Bun.deepEquals(configWith(line), configWith("")))).toEqual([]);
});
