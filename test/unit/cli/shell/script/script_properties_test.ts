/** Seeded properties of the shell's parser. A failure names its seed. */
import { describe, expect, test } from "bun:test";
import { CliError } from "../../../../../cli/lib/kit/errors.ts";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { checkScripts } from "../../../../../cli/shell/script/check_script.ts";
import { readLine, type Statement } from "../../../../../cli/shell/script/statement.ts";
import { Variables } from "../../../../../cli/shell/script/variables.ts";
import { quoteWord } from "../../../../../cli/shell/words/quoting.ts";
import { splitLine } from "../../../../../cli/shell/words/words.ts";
import { Chance } from "../../../../kit/memory/chance.ts";
import { countCases, slowTest } from "../../../../kit/runner/quick_run.ts";

/** Pieces that mean something to the parser. */
const pieces = [
  ...` \t"'\\$#=-{}./\n\r\0`,
  ...["-h", "--", "-s", "--json", "-f", "$v", "${v}", "${v.version}", "$w", "\\x41", "\\n", "\\u0041"],
  ...[" # ", " = ", "commit", "..", "a", "zoë", "😀", "\ufeff"],
];

const textOf = (chance: Chance, from: readonly string[] = pieces) =>
  Array.from({ length: chance.whole(0, 8) }, () => chance.pick(from)).join("");

/** Text of those pieces, often with bytes between them that are not UTF-8. */
function bytesOf(chance: Chance): Uint8Array {
  const raw = Array.from(
    { length: chance.happens(0.5) ? chance.whole(1, 4) : 0 },
    () => chance.whole(0, 255),
  );
  return Uint8Array.from([...Buffer.from(textOf(chance)), ...raw, ...Buffer.from(textOf(chance))]);
}

function forSeeds(check: (chance: Chance) => void): void {
  for (let seed = 1; seed <= 2_000; seed++) {
    try {
      check(new Chance(seed));
    } catch (error) {
      throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
    }
  }
}

function read(
  line: string,
  values: Record<string, Uint8Array | string | null> = {},
  currentZnode: string | null = null,
) {
  const variables = new Variables();
  for (const [name, data] of Object.entries(values)) variables.set(name, { value: { data } });
  return readLine(line, variables.lookup, {
    commands: commandTable,
    isLine: true,
    isInTransaction: false,
    currentZnode,
  });
}

function statement(...args: Parameters<typeof read>): Statement {
  const result = read(...args)!;
  if ("error" in result) throw result.error;
  return result;
}

const setFlags = ({ call }: Statement) => Object.keys(call.flags).filter((name) => call.flags[name]);

describe("whatever a value holds", () => {
  test("it arrives as data byte for byte, and is never a flag, a comment or another variable", () => {
    forSeeds((chance) => {
      const v = bytesOf(chance);
      const form = chance.pick(["$v", "${v}", '"$v"', '"${v}"']);
      const result = statement(`${chance.pick(["set", "create", "expect"])} /a ${form}`, { v, w: "other" });
      expect([result.call.data, result.call.operands.length, setFlags(result), result.help]).toEqual([
        v,
        2,
        [],
        false,
      ]);
      expect(result.call.json).toBe(false);
    });
  });

  slowTest("it arrives between text and other values, and as the value of a flag", () => {
    forSeeds((chance) => {
      const [v, w] = [bytesOf(chance), bytesOf(chance)];
      const joined = Uint8Array.from([0x2d, ...v, 0xff, ...w, ...Buffer.from("😀")]);
      expect(statement('set /a "-${v}\\xff"$w😀 # comment', { v, w }).call.data).toEqual(joined);
      expect(statement(`wait /a ${chance.pick(["--data $v", "--data=$v"])}`, { v }).call.flags.data).toEqual(
        { data: v, isTyped: false },
      );
    });
  });

  test("it is never a command", () => {
    for (const line of ["$v /a", "x = $v /a", "${v}all /a"]) {
      expect(read(line, { v: "delete" })).toHaveProperty("error");
    }
  });

  test("a path with it names that very znode, or is refused", () => {
    forSeeds((chance) => {
      const v = textOf(chance, [..."./a ", "..", "../", ""]);
      const [line, meant] = chance.pick([
        ["deleteall /app/$v", `/app/${v}`],
        ["deleteall x/$v", `/here/x/${v}`],
        ["deleteall ./$v", `/here/${v}`],
      ]);
      const result = read(line, { v }, "/here")!;
      if ("call" in result) expect(result.call.operands.map(({ text }) => text)).toEqual([meant]);
      if (/^[a ]*a[a ]*$/.test(v)) expect(result).toHaveProperty("call");
      if (v.trim() === "" || v === "..") expect(result).toHaveProperty("error");
    });
  });

  test("a znode without data gives no data, not empty data", () => {
    expect(statement('set /a "$v"', { v: null }).call.data).toBeNull();
    expect(statement('set /a "$v."', { v: null }).call.data).toEqual(Uint8Array.of(0x2e));
  });
});

describe("whatever a line holds", () => {
  test("names that were not set change nothing", () => {
    forSeeds((chance) => {
      const line = textOf(chance) + textOf(chance);
      const other = new Variables(new Map([["other", "x"]]));
      const hide = (text: string) => text.replace(/\$(?=[{\w])/g, "%");
      const texts = (words: ReturnType<typeof splitLine>) =>
        words.words.map(({ text }) => text.replaceAll("$", "%").replace(/\\+%/g, "%"));
      expect(texts(splitLine(line, other.lookup))).toEqual(texts(splitLine(hide(line))));
    });
  });

  test("nothing in single quotes is replaced", () => {
    forSeeds((chance) => {
      const text = textOf(chance).replaceAll("'", "");
      expect(statement(`set /a '${text}'`, { v: "x", w: "y" }).call.text(1)).toBe(text);
    });
  });

  test("what Tab types is read back as it was", () => {
    forSeeds((chance) => {
      const text = `/${textOf(chance)}`;
      for (const typed of [quoteWord(text), quoteWord(text, '"')]) {
        expect(statement(`set /a ${typed}`, { v: "x", w: "y" }).call.text(1)).toBe(text);
      }
    });
  });

  test("it is read or refused with a message, and a check finds each refusal", async () => {
    for (let seed = 1; seed <= countCases(2_000); seed++) {
      const chance = new Chance(seed);
      const command = chance.pick(commandTable.filter(({ name }) => name !== "begin"));
      const line = `${chance.pick(["", "x = "])}${command.name} ${chance.pick(["", "/a "])}${textOf(chance)}`;
      const result = read(line, { v: "5" })!;
      const [findings] = await checkScripts([[line]], commandTable, new Map([["v", "5"]]));
      const mistakes = findings.filter(({ isMistake }) => isMistake).length;
      if ("error" in result) {
        expect([result.error instanceof CliError, mistakes], line).toEqual([true, 1]);
      } // The check also finds what a line needs beyond its words, such as a file.
      else if (
        command.dryRun === undefined && result.call.flags.file === undefined && command.name !== "redo"
      ) {
        expect(mistakes, line).toBe(0);
      }
    }
  });
});
