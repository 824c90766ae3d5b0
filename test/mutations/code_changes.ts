/** Finds the places for mechanical mutants, with TypeScript's parser. */
import * as ts from "typescript/ast";
import { API } from "typescript/async";

export const kinds = ["negated", "dropped", "guard", "clause", "boundary", "ignored"] as const;

export interface CodeChange {
  readonly kind: typeof kinds[number];
  /** Tells changes of one kind and place apart. */
  readonly detail?: string;
  /** The part of the source that it changes. */
  readonly start: number;
  readonly end: number;
  /** An operator within that part, which a comma replaces. */
  readonly operator?: { readonly start: number; readonly end: number };
  /**
   * The switch is read only where the change makes a difference, so a trace shows which tests can notice it.
   *
   * @returns What goes before and after that part, so that `number` switches the change on.
   */
  wrap(number: number): readonly [string, string];
}

/** @returns The changes for each source. A change precedes those that lie within it. */
export async function findChanges(sources: readonly string[]): Promise<CodeChange[][]> {
  await using api = new API({ cwd: "/" });
  return await Promise.all(sources.map(async (source, at) => {
    await using parsed = await api.createSourceFile(`/sources/${at}.ts`, source);
    return collectChanges(parsed.sourceFile, []);
  }));
}

/** Statements that only log, count or assert change no result. */
const onlyReports = /^assert|^[^(=]*(?:logger|\blog\.(?:debug|info|warn|error)|trace|metrics)/;
const movedBoundaries: Readonly<Record<string, string>> = { "<": "<=", "<=": "<", ">": ">=", ">=": ">" };

function collectChanges(node: ts.Node, changes: CodeChange[]): CodeChange[] {
  if (ts.isExpressionStatement(node) && onlyReports.test(node.getText())) return changes;
  if (!ts.isSourceFile(node)) changes.push(...changeNode(node));
  node.forEachChild((child) => void collectChanges(child, changes));
  return changes;
}

function* changeNode(node: ts.Node): Generator<CodeChange> {
  const { parent } = node;
  if (ts.isExpressionStatement(node) && !node.getText().startsWith("super(")) {
    yield { kind: "dropped", ...locate(node), wrap: (number) => [`{ if (!isMutantOn(${number})) `, " }"] };
  }
  const isOfIf = ts.isIfStatement(parent) && parent.expression === node;
  if (isOfIf) {
    yield { kind: "negated", ...locate(node), wrap: (number) => [`isMutantOn(${number}) === !(`, ")"] };
  }
  if (isOfIf || ts.isConditionalExpression(parent) && parent.condition === node) {
    yield* [forceValue("guard", node, false), forceValue("guard", node, true)];
  }
  const [outer, own] = [readOperator(parent), readOperator(node)];
  const isOperand = (outer === "&&" || outer === "||") && own !== outer && node.getText() !== outer;
  // In `tls && { ca }` the object is the result, and no condition.
  if (isOperand && !ts.isObjectLiteralExpression(node) && !ts.isNewExpression(node)) {
    yield forceValue("clause", node, outer === "&&");
  }
  if (ts.isBinaryExpression(node) && own in movedBoundaries) {
    yield {
      kind: "boundary",
      detail: movedBoundaries[own],
      ...locate(node),
      operator: locate(node.operatorToken),
      wrap: (number) => [`((a, b) => (a ${own} b) !== (a == b && isMutantOn(${number})))(`, ")"],
    };
  }
}

function forceValue(kind: CodeChange["kind"], node: ts.Node, value: boolean): CodeChange {
  return {
    kind,
    detail: String(value),
    ...locate(node),
    wrap: (number) => [`((a) => !a === ${value} && isMutantOn(${number}) ? ${value} : a)(`, ")"],
  };
}

function readOperator(node: ts.Node): string {
  return ts.isBinaryExpression(node) ? node.operatorToken.getText() : "";
}

function locate(node: ts.Node): Pick<CodeChange, "start" | "end"> {
  return { start: node.getStart(), end: node.end };
}
