/** Asks the real bash what a word means. */
import { expect, test } from "bun:test";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { readLine } from "../../../../../cli/shell/script/statement.ts";
import { Variables } from "../../../../../cli/shell/script/variables.ts";
import { Chance } from "../../../../kit/memory/chance.ts";
import { runProcess } from "../../../../kit/processes/process.ts";
import { countCases } from "../../../../kit/runner/quick_run.ts";

const value = "a 'b' $c";
const variables = new Variables(new Map([["v", value]]));
const scope = { commands: commandTable, isLine: true, isInTransaction: false, names: variables };
const toHex = (text: string | Uint8Array) => Buffer.from(text).toString("hex");

/** @returns The bytes of a word in hex, or the refusal. */
function read(word: string): string | Error {
  const result = readLine(`set -- /a ${word}`, variables.lookup, scope)!;
  return "error" in result ? result.error as Error : toHex(result.call.data!);
}

/** @returns The arguments that bash makes of each word, in hex and with a zero byte after each. */
async function askBash(words: readonly string[]): Promise<string[]> {
  // No command can run, no pattern matches, and no value is split.
  const script =
    'PATH=; set -f; IFS=; while read -r word; do eval "printf \'%s\\\\0\' $word"; printf "\\0\\1\\0"; done';
  const { out } = await runProcess(["bash", "-c", `(${script}) | od -An -v -tx1 | tr -d ' \\n'`], {
    input: words.map((word) => `${word}\n`).join(""),
    env: { v: value, LC_ALL: "C.UTF-8" },
  });
  return Buffer.from(out, "hex").toString("latin1").split("\0\0\x01\0").slice(0, -1)
    .map((each) => Buffer.from(each, "latin1").toString("hex"));
}

const plain = [..."ab,:=/é#!{}$", "$v", "${v}", "\\ ", "\\\\", "\\$", "\\,", "\\'", '\\"', "\\`", "'", '"'];
const ansi = [
  "\\n",
  "\\x41",
  "\\xf",
  "\\101",
  "\\777",
  "\\u00e9",
  "\\U1F600",
  "\\e",
  "\\cA",
  "\\q",
  "\\0",
  "\\?",
];

/** Leaves out the exceptions, such as JSON, a backslash before a letter, operators and braces. */
function makeWord(chance: Chance): string {
  const text = (from: readonly string[]) =>
    Array.from({ length: chance.whole(0, 3) }, () => chance.pick(from)).join("");
  const inQuotes = [...plain, ..." ;|(*"];
  const segments = [
    () => text(plain.filter((piece) => piece !== "{")),
    () => `'${text(inQuotes)}'`,
    () => `"${text(inQuotes)}"`,
    () => `$'${text([...inQuotes, ...ansi])}'`,
  ];
  return Array.from({ length: chance.whole(1, 3) }, () => chance.pick(segments)()).join("");
}

const words = Array.from({ length: countCases(20_000) }, (_, at) => makeWord(new Chance(at + 1)))
  // A stray quote may turn an escape of `$'…'` into one of the exceptions.
  .filter((word) => /^[^#]/.test(word) && !(/\\[\dA-Za-z]/.test(word) && /^[^$]|'.*'.*'/.test(word)))
  .filter((word) => word.startsWith("$'") || /^["']/.test(word) || !/[;|(]/.test(word));

test.skipIf(process.platform !== "linux")("each accepted word has the bytes that bash passes", async () => {
  const accepted = words.filter((word) => typeof read(word) === "string");
  expect(accepted.length).toBeGreaterThan(words.length / 5);
  const answers = await askBash(accepted);
  expect(accepted.map((word) => [word, read(word)])).toEqual(accepted.map((word, at) => [word, answers[at]]));
});

test.skipIf(process.platform !== "linux")(
  "each word that a refusal offers has the bytes that it claims",
  async () => {
    const offers = words.flatMap((word) => {
      const refusal = read(word);
      const message = typeof refusal === "string" ? "" : refusal.message;
      return [...message.matchAll(/^(.*), write: (.*)$/gm)].map(([, label, offer]) => ({
        word,
        message,
        label,
        offer,
      }));
    }).filter(({ offer }) => !offer.includes('"\\0"'));
    const answers = await askBash(offers.map(({ offer }) => offer));
    expect(offers.map(({ offer }) => [offer, read(offer)])).toEqual(
      offers.map(({ offer }, at) => [offer, answers[at]]),
    );

    const asBash = offers.filter(({ word, message, label }) =>
      label.includes("bash") && message.includes("would drop a") && !/[;|({]|\$"|\\0/.test(word)
    );
    expect(asBash.length).toBeGreaterThan(words.length / 50);
    const meant = await askBash(asBash.map(({ word }) => word));
    expect(asBash.map(({ word, offer }) => [word, read(offer)])).toEqual(
      asBash.map(({ word }, at) => [word, meant[at]]),
    );

    const asTyped = offers.filter(({ word, label }) =>
      label.includes("as typed") && /^(?!["'])[^$ ]*$/.test(word)
    );
    expect(asTyped.length).toBeGreaterThan(0);
    for (const { word, offer } of asTyped) expect(read(offer), word).toBe(toHex(word));
  },
);

test.skipIf(process.platform !== "linux")("bash's ${v@Q} writes correct words", async () => {
  const texts = ["'", "", "it's", "a\nb'\\", "\x01é\t", '"$v"', ...words.slice(0, 200)];
  const { out } = await runProcess(["bash", "-c", 'for v; do printf "%s\\n" "${v@Q}"; done', "-", ...texts]);
  expect(out.split("\n").slice(0, -1).map(read)).toEqual(texts.map(toHex));
});
