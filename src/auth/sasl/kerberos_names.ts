import type { PrincipalRule } from "../../config/auth_to_local.ts";
import type { KerberosConfig } from "../../config/sasl.ts";

/** How a Kerberos principal, `name/host@REALM`, becomes the user's name. */
export type KerberosNames = Pick<KerberosConfig, "removesHost" | "removesRealm" | "rules">;

/**
 * Finds the user's name. If no rule fits, it is the whole principal. So with the rule `DEFAULT`,
 * `bob@OTHER.REALM` never becomes the local `bob` (SaslServerCallbackHandler, KerberosName).
 *
 * @param ownRealm The realm of this server.
 */
export function mapPrincipalToUser(
  principal: string,
  ownRealm: string,
  { removesHost, removesRealm, rules }: KerberosNames,
): string {
  const [, name, host, realm] = /^([^/@]*)(?:\/([^/@]*))?@([^/@]*)$/.exec(principal) ?? [];
  if (name === undefined) return principal;
  const parts = host === undefined ? [name] : [name, host];
  const short = rules.map((rule) => applyPrincipalRule(rule, realm, parts, ownRealm)).find((each) =>
    each !== undefined
  );
  // A short name that contains `/` or `@` could be mistaken for another user's principal.
  if (short === undefined || /[/@]/.test(short)) return principal;
  return `${short}${removesHost || host === undefined ? "" : `/${host}`}${removesRealm ? "" : `@${realm}`}`;
}

function applyPrincipalRule(
  rule: PrincipalRule,
  realm: string,
  parts: readonly string[],
  ownRealm: string,
): string | undefined {
  if (rule === "DEFAULT") return realm === ownRealm ? parts[0] : undefined;
  if (rule.parts !== parts.length) return undefined;
  const text = rule.format.replace(/\$(\d)/g, (_all, at: string) => [realm, ...parts][Number(at)] ?? "");
  if (rule.matches !== undefined && !new RegExp(`^(?:${rule.matches})$`).test(text)) return undefined;
  if (rule.replaces === undefined) return text;
  const { from, to, all } = rule.replaces;
  return text.replace(new RegExp(from, all ? "g" : ""), to);
}
