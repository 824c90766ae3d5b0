/** The prompt's keys and drawing, on a screen in memory. Each call of `type` is one chunk of input. */
import { describe, expect, test } from "bun:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { complete } from "../../../../../cli/shell/prompt/completion.ts";
import { LineDisplay } from "../../../../../cli/shell/prompt/line_display.ts";
import { LineReader } from "../../../../../cli/shell/prompt/line_reader.ts";
import { Chance } from "../../../../kit/memory/chance.ts";
import { countCases } from "../../../../kit/runner/quick_run.ts";
import { Screen } from "../../../../kit/processes/screen.ts";
import { until } from "../../../../kit/wait.ts";

const columns = 20;
const [tab, enter, backspace, left, home] = ["\t", "\r", "\x7f", "\x1b[D", "\x01"];
const [ctrlC, ctrlD, ctrlK, ctrlU, ctrlW] = ["\x03", "\x04", "\x0b", "\x15", "\x17"];

const children: Record<string, string[]> = { "/jobs": ["old"], "/x": ["a$", "a&"] };
const completeLine = (line: string) =>
  complete(line, commandTable, (path) => Promise.resolve(children[path] ?? []));

/** A prompt. A command runs until the test calls `reader.read`, and Tab waits until it calls `answerTab`. */
class Prompt {
  readonly screen = new Screen(columns);
  readonly reader: LineReader;
  readonly ran: string[] = [];
  output = "";
  isRunning = true;
  hasEnded = false;
  /** The rows of the screen at each Enter, from the last prompt on. */
  readonly shownAtEnter: string[][] = [];
  readonly #tabs: ((isAnswered: boolean) => void)[] = [];

  constructor(term: string) {
    process.env.TERM = term;
    const display = new LineDisplay({ columns, write: (text) => this.#write(text) }, term === "dumb");
    this.reader = new LineReader(display, [], {
      formatPrompt: () => "> ",
      print: (text) => this.print(text),
      complete: async (line) =>
        await new Promise((answer) => this.#tabs.push(answer)) ? completeLine(line) : null,
      onLine: (line) => {
        this.isRunning = true;
        this.ran.push(line);
        this.shownAtEnter.push(this.lastRows);
      },
      onInterrupt() {},
      onSuspend() {},
      onEnd: () => this.hasEnded = true,
    });
  }

  get lastRows(): string[] {
    const { lines } = this.screen;
    return lines.slice(lines.findLastIndex((line) => line.startsWith(">")));
  }

  get isTabWaiting(): boolean {
    return this.#tabs.length > 0;
  }

  endCommand(): this {
    this.isRunning = false;
    this.reader.read();
    return this;
  }

  type(...chunks: string[]): this {
    for (const chunk of chunks) this.reader.receive(Buffer.from(chunk));
    return this;
  }

  print(text: string): void {
    this.reader.printAbove(() => this.#write(text.replaceAll("\n", "\r\n")));
  }

  async answerTab(isAnswered = true): Promise<void> {
    this.#tabs.shift()!(isAnswered);
    await nextTurn();
  }

  #write(text: string): void {
    this.output += text;
    this.screen.write(text);
  }
}

/** @returns The rows that a line takes after the prompt. */
function wrap(line: string): string[] {
  const text = `> ${line}`.replace(/([^\t]*)\t/g, (_, part) => part + " ".repeat(8 - part.length % 8));
  return text.trimEnd().match(new RegExp(`.{1,${columns}}`, "g"))!.map((row) => row.trimEnd());
}

/** What the keys do if each has finished before the next is typed. @returns The lines that run. */
async function applyInOrder(chunks: readonly string[], isDumb: boolean): Promise<string[]> {
  const lines: string[] = [];
  let [before, after] = ["", ""];
  for (const chunk of chunks) {
    if (chunk === enter) lines.push(before + after);
    if (chunk === enter || chunk === ctrlC) before = after = "";
    else if (chunk === backspace) before = before.slice(0, -1);
    else if (chunk === ctrlU) before = "";
    else if (chunk === ctrlK) after = "";
    else if (chunk === ctrlW) before = before.replace(/(?:[^\w\s]+|\w+)?\s*$/, "");
    else if (chunk === left || chunk === home) {
      const at = isDumb ? before.length : chunk === left ? -1 : 0;
      [before, after] = [before.slice(0, at), before.slice(at) + after];
    } else if (chunk === tab && !isDumb) {
      const { hits, replaced } = await completeLine(before);
      const fits = (length: number) => hits.every((hit) => hit.startsWith(hits[0].slice(0, length)));
      for (let at = replaced.length; at < hits[0]?.length && fits(at + 1); at++) before += hits[0][at];
    } else before += chunk;
  }
  return lines;
}

describe.each(["xterm", "dumb"])("with TERM=%s", (term) => {
  const texts = ["a", "é", " ", "ls /jobs/", " /jobs/o", "x\ty", "0123456789".repeat(3)];
  const keys = [...texts, ...texts, tab, tab, backspace, backspace, ctrlU, ctrlW, ctrlK, left, home, enter];

  test.each(["idle", "typed ahead"])("the line that runs is the line on the screen: %s", async (mode) => {
    for (let seed = 1; seed <= countCases(100); seed++) {
      const chance = new Chance(seed);
      const prompt = new Prompt(term);
      const expected: string[] = [];
      let events = 0;
      let cancelled = 0;
      let chunks: string[] = [];
      const proceed = () => prompt.isTabWaiting ? prompt.answerTab() : prompt.endCommand();
      const settle = async () => {
        while (prompt.isTabWaiting || prompt.isRunning) await proceed();
      };
      for (let step = 0; step < 60; step++) {
        if (mode === "idle") await settle();
        else if (chance.happens(1 / 8)) await proceed();
        if (chance.happens(1 / 8)) prompt.print(`event ${events++}\n`);
        if (chance.happens(1 / 25)) {
          // Ctrl-C discards every line that has not begun to run.
          expected.push(...await applyInOrder(chunks, term === "dumb"));
          expected.length = prompt.ran.length;
          chunks = [];
          if (!prompt.isRunning) cancelled++;
          prompt.type(ctrlC);
        }
        chunks.push(chance.pick(keys));
        prompt.type(chunks.at(-1)!);
      }
      prompt.type(enter);
      await settle();
      expected.push(...await applyInOrder([...chunks, enter], term === "dumb"));
      const count = (pattern: RegExp) => prompt.screen.lines.filter((line) => pattern.test(line)).length;
      expect({ seed, ran: prompt.ran, shown: prompt.shownAtEnter, events: count(/^event \d+$/) })
        .toEqual({ seed, ran: expected, shown: expected.map(wrap), events });
      // A dumb terminal keeps old copies of a line. Elsewhere only a list of completions leaves one.
      const lists = prompt.output.split("\r\n\r\n").length - 1;
      const prompts = expected.length + cancelled + lists + 1;
      if (term === "dumb") expect(prompt.output).not.toContain("\x1b");
      else expect({ seed, prompts: count(/^>/) }).toEqual({ seed, prompts });
    }
  });

  test("a Tab within a paste is text, also where a chunk of a long paste ends", () => {
    const long = `${"x".repeat(1000)} /jobs/\t`;
    const prompt = new Prompt(term).endCommand().type("ls /jobs/\t\r").endCommand().type(long, "y\r");
    expect(prompt.ran).toEqual(["ls /jobs/\t", `${long}y`]);
  });

  test("only Enter runs a line, and CR LF is one Enter", () => {
    const prompt = new Prompt(term).endCommand().type("a\u2028b\x85\r\n").endCommand();
    expect([prompt.ran, prompt.screen.lines[0]]).toEqual([["a\u2028b\x85"], "> a\u2028b\\x85"]);
  });
});

describe("after the prompt has left the screen", () => {
  const up = "\x1b[A";

  test.each([
    ["Up", [up], up, "rm /prod"],
    ["Up that only adds to the line", ["rm /p"], up, "rm /prod"],
    ["Backspace", ["rm /prod/"], backspace, "rm /prod"],
    ["Ctrl-U", ["rm /prod"], ctrlU, ""],
    ["Ctrl-K", ["rm /prod", home], ctrlK, ""],
  ])("%s shows the prompt and the whole line", (_, before, key, line) => {
    const prompt = new Prompt("xterm").endCommand();
    prompt.type("rm /prod", enter).endCommand().type("rm /test", enter).endCommand().type(...before);
    prompt.screen.write("job done\r\n");
    expect(prompt.type(key).screen.current).toBe(`> ${line}`);
  });
});

test("a paste is drawn once, also before the end of the line", () => {
  const prompt = new Prompt("xterm").endCommand().type('""', left, ...Array(50).fill("x".repeat(100)));
  expect(prompt.output.match(/x/g)).toHaveLength(5000);
});

test("Tab inserts no part of an escape in which the names differ", async () => {
  const prompt = new Prompt("xterm").endCommand().type("get /x/", tab);
  await prompt.answerTab();
  expect(prompt.type(enter).ran).toEqual(["get /x/a"]);
});

describe("while Tab waits", () => {
  const pressTab = () => new Prompt("xterm").endCommand().type("deleteall /jobs/", tab);

  test("Enter waits, too, also if both come in one chunk", async () => {
    const prompt = new Prompt("xterm").type("deleteall /jobs/", tab + enter).endCommand();
    await prompt.answerTab();
    expect(prompt.ran).toEqual(["deleteall /jobs/old"]);
  });

  test("Ctrl-C discards the line, and a late answer changes nothing", async () => {
    const prompt = pressTab().type(enter, ctrlC, "pwd");
    await prompt.answerTab();
    expect(prompt.type(enter).ran).toEqual(["pwd"]);
  });

  test("Ctrl-D acts, but runs no line without its completion", () => {
    expect(pressTab().type(ctrlU, ctrlD).hasEnded).toBe(true);
    const prompt = pressTab().type(enter, ctrlD);
    expect([prompt.ran, prompt.output]).toEqual([[], expect.stringContaining("were dropped")]);
  });

  test("a failure also drops an Enter that comes right after it", async () => {
    const prompt = pressTab();
    void prompt.answerTab(false);
    for (let turn = 0; turn < 20; turn++) await Promise.resolve();
    prompt.type(enter);
    await until("the notice", () => prompt.output.includes("so the keys after it were dropped"));
    expect([prompt.ran, prompt.lastRows]).toEqual([[], ["> deleteall /jobs/"]]);
  });
});
