/** Checks the arguments of recipes at run time, for programs in plain JavaScript. */
import {
  type Check,
  findAclTypeProblem,
  findOptionValueProblem,
  findPathTypeProblem,
} from "../client/arguments.ts";
import { makeBadArgumentsError } from "../client/errors.ts";
import { findPathProblem } from "../protocol/path.ts";
import { Sessions } from "./sessions.ts";

/** The checks of a recipe's options, by option name. */
export interface OptionChecks {
  readonly checks: Readonly<Record<string, Check>>;
  /** Option names that programs use by mistake, each with the correct name. */
  readonly foreign?: Readonly<Record<string, string>>;
}

/** Option checks for recipes whose only option is an ACL. */
export const aclOption: OptionChecks = { checks: { acl: findAclTypeProblem } };

/** @throws {BadArgumentsError} If `problem` is not null. */
export function throwIfProblem(op: string, path: string | null, problem: string | null): void {
  if (problem !== null) throw makeBadArgumentsError(op, path, problem);
}

/** The first constructor arguments of most recipes. */
export interface RecipeArguments<Source = unknown, Options = unknown> {
  readonly source: Source;
  readonly path: string;
  readonly options?: Options;
  /** True if the recipe also accepts `Sessions`. */
  readonly isLasting?: boolean;
}

/** @param op The recipe's name in errors. @throws {BadArgumentsError} If an argument is invalid. */
export function checkRecipe(
  op: string,
  { source, path, options, isLasting = false }: RecipeArguments,
  { checks, foreign }: OptionChecks = { checks: {} },
): void {
  throwIfProblem(op, null, findSourceProblem(source, isLasting) ?? findPathTypeProblem(path));
  throwIfProblem(op, path, findPathProblem(path) ?? findOptionValueProblem(options, checks, foreign));
}

function findSourceProblem(source: unknown, isLasting: boolean): string | null {
  if (source instanceof Sessions) {
    return isLasting
      ? null
      : "this recipe ends with its session: pass sessions.client, not the Sessions object";
  }
  const { getData, then } = (source ?? {}) as { readonly getData?: unknown; readonly then?: unknown };
  if (typeof getData === "function") return null;
  return typeof then === "function"
    ? "the first argument must be a client, not a promise of one: write await connect(…)"
    : "the first argument must be a client from connect() or openClient()";
}

/** Checks the name of a member, service or the like, which is used as a znode name. */
export const findNameProblem: Check = (value, name) =>
  typeof value === "string" && value !== "" && !value.includes("/")
    ? null
    : `${name} must be a non-empty string without a slash`;
