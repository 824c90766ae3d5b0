import * as z from "zod/mini";
import type { ValueType } from "./values.ts";

/**
 * A rule that turns Kerberos principals into short names (KerberosName). `DEFAULT` takes the name of
 * principals of the own realm.
 */
export type PrincipalRule = "DEFAULT" | {
  /**
   * The rule applies to principals with this number of parts before the realm: 1 for `ada`, 2 for
   * `zookeeper/zk1`.
   */
  readonly parts: number;
  /** Template in which `$0` stands for the realm, and `$1` and `$2` for the parts of the principal. */
  readonly format: string;
  /** Regular expression that the filled-in template must match in full; undefined matches anything. */
  readonly matches: string | undefined;
  /** Regular expression substitution to apply to the filled-in template; undefined if there is none. */
  readonly replaces: { readonly from: string; readonly to: string; readonly all: boolean } | undefined;
};

const rulePattern = /^\s*(?:(DEFAULT)|RULE:\[(\d+):([^\]]*)\](?:\(([^)]*)\))?(?:s\/([^/]*)\/([^/]*)\/(g)?)?)/;

/** The rules of `security.auth_to_local`: `RULE:[n:format](matches)s/from/to/g`, with blanks between them. */
export const authToLocal: ValueType<readonly PrincipalRule[]> = {
  schema: () =>
    z.pipe(
      z.string().check(z.refine((text) => parseRules(text) !== undefined)),
      z.transform((text) => parseRules(text)!),
    ),
  expected: "rules such as RULE:[1:$1@$0](.*@OTHER[.]REALM)s/@.*// DEFAULT",
};

/** @returns Undefined if the text is not a list of rules. */
function parseRules(text: string): PrincipalRule[] | undefined {
  const rules: PrincipalRule[] = [];
  for (let rest = text.trim(); rest !== "";) {
    const found = rulePattern.exec(rest);
    if (found === null) return undefined;
    const [whole, isDefault, parts, format, matches, from, to, all] = found;
    rest = rest.slice(whole.length).trim();
    if (isDefault !== undefined) {
      rules.push(isDefault as "DEFAULT");
      continue;
    }
    if (!isValidRegExp(matches) || !isValidRegExp(from)) return undefined;
    const replaces = from === undefined ? undefined : { from, to, all: all !== undefined };
    rules.push({ parts: Number(parts), format, matches, replaces });
  }
  return rules.length === 0 ? undefined : rules;
}

function isValidRegExp(text: string | undefined): boolean {
  try {
    return text === undefined || new RegExp(text) instanceof RegExp;
  } catch {
    return false;
  }
}
