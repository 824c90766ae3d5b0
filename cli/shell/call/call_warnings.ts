/** Finds words of a valid call that may not do what the user intended. */
import {
  findSwallowedFlag,
  findTextWarning,
  findTimeWarning,
} from "../../lib/kit/command_line/value_warnings.ts";
import { Word } from "../words/words.ts";
import type { CallContext } from "./call_context.ts";
import { type Call, type CommandSyntax, findFlag, operandAt } from "./command_syntax.ts";
import { looksLikeFlag } from "./read_flags.ts";
import { findPathWarnings } from "./resolve_path.ts";

export function findFlagWarning(command: CommandSyntax, name: string, value: Word): string | undefined {
  if (looksLikeFlag(command, value)) {
    return findSwallowedFlag(`--${name}`, value.text, (word) => findFlag(command, word) !== null);
  }
  const isData = command.flags[name].value === "text";
  return isData || value.isPending ? undefined : findTextWarning(`--${name}`, value.text);
}

export function findValueWarnings(
  command: CommandSyntax,
  given: ReadonlyMap<string, Word | null>,
  call: Call,
  operands: readonly Word[],
  context: CallContext,
): string[] {
  const warnings = operands.map(({ emptyPart, isPending, text }, at) => {
    const { kind, name } = operandAt(command, at)!;
    if (kind === "data" || command.literal || isPending || emptyPart !== undefined) return undefined;
    return findTextWarning(`The argument <${name}>`, text);
  });
  for (const [name, word] of given) {
    if (word === null || command.flags[name].kind !== "time") continue;
    warnings.push(findTimeWarning(`--${name}`, word.text, call.flags[name]));
  }
  const [spec, word] = [command.operands[0], call.operands[0]];
  if (spec?.kind === "time" && !word.isPending) {
    warnings.push(findTimeWarning(command.name, word.text, spec.check!(word)));
  }
  warnings.push(findOverriddenFlags(command, call, context));
  return warnings.filter((each) => each !== undefined);
}

function findOverriddenFlags(
  { overrides, flags }: CommandSyntax,
  call: Call,
  { hasVariable }: CallContext,
): string | undefined {
  if (overrides === undefined) return undefined;
  const given: Call["flags"] = { ...call.flags, json: call.json, variable: hasVariable };
  const isGiven = (name: string) => given[name] === true;
  const show = (name: string) => flags[name]?.short === undefined ? `--${name}` : `-${flags[name].short}`;
  const winner = Object.keys(overrides).find(isGiven);
  const ignored = winner === undefined ? [] : overrides[winner]!.filter(isGiven).map(show);
  if (ignored.length === 0) return undefined;
  const cause = winner === "variable"
    ? "on a variable, which holds the data as it is"
    : `with ${show(winner!)}`;
  return `${ignored.join(" and ")} ${ignored.length === 1 ? "has" : "have"} no effect ${cause}`;
}

/** @param operands The operands before their paths were made absolute. */
export function findCallWarnings(
  command: CommandSyntax,
  call: Call,
  operands: readonly Word[],
  context: CallContext,
): string[] {
  const warnings = command.findWarnings?.(call) ?? [];
  for (let at = 0; at < operands.length; at++) {
    for (const warning of findOperandWarnings(command, at, operands[at], context)) warnings.push(warning);
  }
  return warnings.length > 1 ? [...new Set(warnings)] : warnings;
}

function findOperandWarnings(
  command: CommandSyntax,
  at: number,
  word: Word,
  { isLine, currentZnode }: CallContext,
): string[] {
  const { kind, name, warning } = operandAt(command, at)!;
  if (kind === "path") return findPathWarnings(word, currentZnode ?? null);
  // The operand of `cd` may lead out of the current znode, so do not warn about that.
  if (kind === "cdPath") return word.text === "/" ? [] : findPathWarnings(word, null);
  if (kind === "data" || command.literal === true) return [];
  return [
    word.isPending ? undefined : warning?.(word),
    word.emptyPart === undefined ? undefined : `$${word.emptyPart} in the ${name} is empty or blank`,
    isLine === true && word.bare.startsWith("#")
      ? "# is part of a word here, not a comment; if this is intended, put the word in quotes"
      : undefined,
  ].filter((each) => each !== undefined);
}
