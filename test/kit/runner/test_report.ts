/** Reads the JUnit report of `bun test`. */
import { allowedSkips } from "./allowed_skips.ts";

/** The result of some tests. */
export interface Tally {
  passed: number;
  skipped: number;
  /** Each begins with a line that says what failed. */
  readonly failures: string[];
}

/**
 * @param checksSkips If true, a skipped test fails unless {@linkcode allowedSkips} has it.
 * @param chosen The text by which tests were chosen. Bun reports the others as skipped.
 */
export function readReport(xml: string, checksSkips: boolean, chosen = ""): Tally {
  const tally: Tally = { passed: 0, skipped: 0, failures: [] };
  const visit = (node: Bun.XML.Node, titles: readonly string[]) => {
    if (node.name !== "testcase") {
      for (const child of listElements(node)) visit(child, [...titles, child.attributes.name]);
      return;
    }
    const [file, ...rest] = titles;
    const title = rest.join(" > ");
    const failure = listElements(node).find(({ name }) => name === "failure");
    if (failure !== undefined) {
      tally.failures.push(`${file}: ${title}\n${failure.children.join("") || failure.attributes.message}`);
    } else if (!listElements(node).some(({ name }) => name === "skipped")) tally.passed++;
    else if (!title.includes(chosen)) return;
    else if (!checksSkips || allowedSkips.some((each) => each.title.test(title))) tally.skipped++;
    else {
      const advice = "It was skipped. Give CI what it needs, or list it in test/kit/runner/allowed_skips.ts";
      tally.failures.push(`${file}: ${title}\n${advice}`);
    }
  };
  visit(Bun.XML.parse(xml, { compact: false }), []);
  return tally;
}

function listElements({ children }: Bun.XML.Node): Bun.XML.Node[] {
  return children.filter((child) => typeof child === "object" && "name" in child);
}
