/** The prompt's line on terminals that lay it out in another way than the prompt has counted. */
import { expect, test } from "bun:test";
import { LineDisplay } from "../../../../../cli/shell/prompt/line_display.ts";
import { Screen } from "../../../../kit/processes/screen.ts";

test("a character of another width than expected leaves the prompt whole, and no erased text", () => {
  const screen = new Screen(40);
  // This terminal gives the emoji one cell, not two.
  const write = (text: string) => screen.write(text.replaceAll("😀", "@"));
  const display = new LineDisplay({ columns: 40, write }, false);
  display.draw("> ", "😀😀ab", 6);
  display.draw("> ", "😀😀a", 5);
  expect(screen.lines[0]).toBe("> @@a");
  display.draw("> ", "😀😀a", 0);
  display.draw("> ", "x😀😀a", 1);
  expect(screen.lines[0]).toBe("> x@@a");
});

test("a wider window erases no output above a line that had wrapped", () => {
  // The screen is wide from the start, as it is after a terminal has wrapped the line anew.
  const screen = new Screen(40);
  const output = { columns: 10, write: (text: string) => screen.write(text) };
  const display = new LineDisplay(output, false);
  const line = "x".repeat(25);
  screen.write("one\r\ntwo\r\n");
  display.draw("> ", line, line.length);
  output.columns = 40;
  display.remove();
  display.draw("> ", line, line.length);
  expect(screen.lines.slice(0, 3)).toEqual(["one", "two", `> ${line}`]);
});
