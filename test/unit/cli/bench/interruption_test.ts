import { expect, spyOn, test } from "bun:test";
import { Interruption } from "../../../../cli/bench/interruption.ts";

test("two signals at once stop a run, and only a later one ends the process", () => {
  using now = spyOn(performance, "now").mockReturnValue(1_000);
  using exit = spyOn(process, "exit").mockReturnValue(undefined as never);
  using interruption = new Interruption();
  const signal = () => process.listeners("SIGTERM").at(-1)!("SIGTERM");
  signal();
  signal();
  expect([interruption.signal.aborted, exit.mock.calls]).toEqual([true, []]);
  now.mockReturnValue(1_101);
  signal();
  expect(exit.mock.calls).toEqual([[130]]);
});
