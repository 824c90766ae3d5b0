/** Collects what a command of `cli/` prints while it runs in this process. */
import { spyOn } from "bun:test";
import * as output from "../../cli/lib/kit/output.ts";

export interface Printed extends Disposable {
  out: string;
  err: string;
}

export function collectPrinted(): Printed {
  output.printedWarnings.clear();
  const printed = { out: "", err: "", [Symbol.dispose]: () => spy.mockRestore() };
  const spy = spyOn(output, "writeAll").mockImplementation((descriptor, text) => {
    printed[descriptor === 1 ? "out" : "err"] += text;
    return true;
  });
  return printed;
}
