import { describe, expect, test } from "bun:test";
import { planLayout } from "../../../../cli/lib/local_ensemble/layout.ts";
import { checkSettings, findIgnoredSettings, parseSettings } from "../../../../cli/ensemble/settings.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

const directory = makeTempDir();
const layout = planLayout({ voters: 3, observers: 0, basePort: 2181 });

describe("parseSettings()", () => {
  test("reads --tick-time and each --set", () => {
    expect(parseSettings({})).toEqual([]);
    expect(parseSettings({ tickTime: 100, set: ["snapCount = 5", "x.y=a=b"] })).toEqual([
      ["tickTime", "100"],
      ["snapCount", "5"],
      ["x.y", "a=b"],
    ]);
  });

  test("refuses malformed settings, and keys that the launcher sets", () => {
    for (const text of ["snapCount", "=5", "a b=1"]) {
      expect(() => parseSettings({ set: [text] })).toThrow(`--set ${text} must be a key and a value`);
    }
    for (const text of ["dataDir=/x", "server.1=a:1:2", "clientPort=1"]) {
      expect(() => parseSettings({ set: [text] })).toThrow('"zoon ensemble" sets');
    }
  });

  test.each([
    "-Dzookeeper.ssl.keyStore.password=s3cret",
    "ssl.keyStore.password:s3cret",
    "superDigest s3cret",
  ])(
    "does not repeat %s",
    (text) =>
      expect(() => parseSettings({ set: [text] })).toThrow(
        /^--set \*\*\* must be a key and a value(?!.*s3cret)/,
      ),
  );

  test("does not repeat a secret behind a key that the command sets itself", () => {
    expect(() => parseSettings({ set: ["clientPort=2181 ssl.keyStore.password=s3cret"] }))
      .toThrow(/^--set \*\*\*: "zoon ensemble" sets clientPort itself(?!.*s3cret)/);
  });
});

describe("checkSettings()", () => {
  test("accepts valid values", () => {
    expect(() => checkSettings(directory, layout, [["snapCount", "1000"], ["tickTime", "100"]], undefined))
      .not
      .toThrow();
  });

  test("names key, value and rule of each bad one, before anything is written", () => {
    expect(() => checkSettings(directory, layout, [["snapCount", "many"], ["syncLimit", "-1"]], undefined))
      .toThrow(
        /^syncLimit=-1 must be .*\nsnapCount=many must be a whole number$/,
      );
    expect(() => checkSettings(directory, layout, [["initLimit", "0"]], layout)).toThrow("initLimit");
  });

  test("hides a password that has run into another key's value", () => {
    expect(() =>
      checkSettings(directory, layout, [["snapCount", "5 ssl.keyStore.password=s3cret"]], undefined)
    )
      .toThrow(/^snapCount=\*\*\* must be a whole number$/);
  });
});

test("findIgnoredSettings() shows no value, since a misspelt key may have a secret", () => {
  expect(findIgnoredSettings([["ssl.keyStore.pasword", "s3cret"], ["snapCount", "5"], ["forceSync", "true"]]))
    .toEqual([
      "a setting would be ignored: ssl.keyStore.pasword is not a key of zoo.cfg. Did you mean ssl.keyStore.password?",
      "a setting would be ignored: forceSync must be yes or no",
    ]);
});
