/**
 * Finds arguments that the types forbid, for programs in plain JavaScript. Without this they would fail with
 * a message about bytes, or do something other than what the program says, such as creating a persistent
 * znode for `{ ephemeral: true }`.
 *
 * Each function returns what is wrong and what to write instead, or null.
 */
import { findClosestWord } from "../base/nearest.ts";
import { findPathProblem } from "../protocol/path.ts";

/**
 * The names of an interface's options. Any other option is refused if it is a known mistake, else ignored
 * with a warning.
 */
export interface OptionNames {
  readonly known: readonly string[];
  /** Additional option names that the calling method handles itself. */
  readonly ofCaller?: readonly string[];
  /** Maps option names of other client libraries to their Zoon equivalents. */
  readonly foreign: Readonly<Record<string, string>>;
  /**
   * Guesses from its name or value what an unknown option was meant to do.
   * @returns What to write here, or null.
   */
  readonly meaning?: (name: string, value: unknown) => string | null;
}

/** Maps other clients' terms for znode types to the equivalent Zoon option. */
const kindWords: readonly (readonly [RegExp, string])[] = [
  [/ephemeral/i, 'mode: "ephemeral"'],
  [/container/i, 'mode: "container"'],
  [/sequen/i, "sequential: true"],
  [/^ttl|_ttl$/i, "ttlMs"],
];

export const createOptionNames: OptionNames = {
  known: ["mode", "sequential", "ttlMs", "acl", "parents"],
  foreign: {
    persistent: 'mode: "persistent"',
    createMode: "mode",
    flags: "mode",
    acls: "acl",
    makepath: "parents",
    recursive: "parents",
    createParents: "parents",
  },
  meaning(name, value) {
    // Match the value only if it is a single word: free text, such as a comment, does not name a znode type.
    const words = typeof value === "string" && /^[\w-]+$/.test(value) ? [name, value] : [name];
    const meant = kindWords.filter(([pattern]) => words.some((word) => pattern.test(word)));
    return meant.map(([, ours]) => ours).join(", ") || (name === "type" ? "mode" : null);
  },
};

const watchOptionNames: OptionNames = { known: ["watch"], foreign: { watcher: "watch" } };

const waitOptionNames: OptionNames = {
  known: ["signal", "timeoutMs"],
  ofCaller: ["data", "parse", "priority", "strategy"],
  foreign: { timeout: "timeoutMs", abortSignal: "signal" },
};

const warnings = new Set<string>();
let warn: (message: string) => void = () => {};

/** Sets the function that prints warnings about unknown options. It gets each warning once. */
export function warnOfUnknownOptions(print: (message: string) => void): void {
  warn = print;
}

export function findOptionsProblem(
  options: unknown,
  { known, ofCaller, foreign, meaning }: OptionNames,
): string | null {
  if (options === undefined) return null;
  if (typeof options !== "object" || options === null) {
    return `options must be an object with ${known.join(", ")}, not ${describeValue(options)}`;
  }
  for (const name in options) {
    if (known.includes(name) || ofCaller?.includes(name) === true) continue;
    const meant = meaning?.(name, (options as Record<string, unknown>)[name]) ??
      (Object.hasOwn(foreign, name) ? foreign[name] : findClosestWord(name, known));
    if (meant !== null) return `there is no option "${name}": write ${meant}`;
    const names = known.join(", ") || "none";
    const warning = `The option "${name}" is unknown and ignored; known options: ${names}`;
    if (!warnings.has(warning)) warn(warning);
    warnings.add(warning);
  }
  return null;
}

/** Validates an option's value. Returns an error message, or null if the value is valid. */
export type Check = (value: unknown, name: string) => string | null;

/**
 * Like {@link findOptionsProblem}, but also checks the values. @param checks A check for each option name.
 */
export function findOptionValueProblem(
  options: unknown,
  checks: Readonly<Record<string, Check>>,
  foreign: Readonly<Record<string, string>> = {},
  ofCaller: readonly string[] = [],
): string | null {
  const known = Object.keys(checks);
  const problem = findOptionsProblem(options, { known, ofCaller, foreign });
  if (problem !== null || options === undefined) return problem;
  for (const name of known) {
    const value = (options as Record<string, unknown>)[name];
    const wrong = value === undefined || value === null ? null : checks[name](value, name);
    if (wrong !== null) return wrong;
  }
  return null;
}

export const findNumberProblem: Check = (value, name) =>
  typeof value === "number" && !Number.isNaN(value)
    ? null
    : `${name} must be a number, not ${describeValue(value)}`;

export const findBooleanProblem: Check = (value, name) =>
  typeof value === "boolean" ? null : `${name} must be true or false, not ${describeValue(value)}`;

export const findStringProblem: Check = (value, name) =>
  typeof value === "string" ? null : `${name} must be a string, not ${describeValue(value)}`;

export const findFunctionProblem: Check = (value, name) =>
  typeof value === "function" ? null : `${name} must be a function, not ${describeValue(value)}`;

export const makeChoiceCheck = (...choices: readonly string[]): Check => (value, name) =>
  findChoiceProblem(name, value, choices);

export const findArrayProblem: Check = (value, name) =>
  Array.isArray(value) ? null : `${name} must be an array, not ${describeValue(value)}`;

/** Checks for PEM text of certificates and keys. Programs often pass a file name by mistake. */
const findPemProblem: Check = (value, name) => {
  const all = Array.isArray(value) ? value : [value];
  const isWrong = all.some((each) => typeof each === "string" && !each.includes("-----BEGIN "));
  return isWrong
    ? `${name} must be the contents of a PEM file, not its name: read it with readFileSync()`
    : null;
};

const findTlsOptionsProblem: Check = (value) =>
  findOptionValueProblem(value, {
    ca: findPemProblem,
    cert: findPemProblem,
    key: findPemProblem,
    passphrase: findStringProblem,
    serverName: findStringProblem,
  }, {
    caFile: "ca, with the file's contents",
    certFile: "cert, with the file's contents",
    servername: "serverName",
  });

const acceptAnyValue: Check = () => null;

const connectChecks: Readonly<Record<string, Check>> = {
  // The client and the login code check these two options themselves.
  sessionTimeoutMs: acceptAnyValue,
  sasl: acceptAnyValue,
  connectTimeoutMs: findNumberProblem,
  onAttemptFailed: findFunctionProblem,
  auth: (value) =>
    Array.isArray(value)
      ? null
      : 'auth must be an array such as [{ scheme: "digest", auth: "user:password" }]',
  tls: findTlsOptionsProblem,
  readOnlyAllowed: findBooleanProblem,
  session: (value) =>
    typeof (value as { readonly id?: unknown }).id === "bigint"
      ? null
      : "session must be { id, password }: the sessionId and sessionPassword of another client",
  replyBytesMax: findNumberProblem,
  requestBytesMax: findNumberProblem,
  requestsMax: findNumberProblem,
};

export function findConnectOptionsProblem(options: unknown): string | null {
  return findOptionValueProblem(options, connectChecks, {
    timeout: "sessionTimeoutMs",
    sessionTimeout: "sessionTimeoutMs",
    connectTimeout: "connectTimeoutMs",
    readOnly: "readOnlyAllowed",
    canBeReadOnly: "readOnlyAllowed",
    authInfo: "auth",
    ssl: "tls",
    // Ignoring one of these options would connect without TLS, without a login, or under the wrong root.
    secure: "tls: {}",
    useSsl: "tls: {}",
    ca: "tls: { ca }",
    cert: "tls: { cert, key }",
    credentials: "auth",
    username: "sasl: { username, password }",
    chroot: "the path at the end of the connection string: host:port/chroot",
    namespace: "the path at the end of the connection string: host:port/chroot",
  });
}

/** @param request The argument of `reconfig()`. */
export function findReconfigArgumentProblem(request: unknown): string | null {
  const findMembersProblem: Check = (value, name) =>
    typeof value === "string" || Array.isArray(value)
      ? null
      : `${name} must be a string or an array, not ${describeValue(value)}`;
  const checks = {
    joining: findMembersProblem,
    leaving: findMembersProblem,
    newMembers: findMembersProblem,
    fromConfig: findNumberProblem,
  };
  const foreign = { add: "joining", remove: "leaving", members: "newMembers" };
  const problem = findOptionValueProblem(request ?? null, checks, foreign);
  if (problem !== null) return problem;
  const { joining, leaving, newMembers } = request as Record<string, unknown>;
  const isMixed = newMembers !== undefined && (joining !== undefined || leaving !== undefined);
  return isMixed ? "newMembers cannot be combined with joining or leaving" : null;
}

export function findPathTypeProblem(path: unknown): string | null {
  return typeof path === "string"
    ? null
    : `a path must be a string such as "/a/b", not ${describeValue(path)}`;
}

export function findPathArgumentProblem(path: unknown): string | null {
  return findPathTypeProblem(path) ?? findPathProblem(path as string);
}

export function findDataProblem(data: unknown): string | null {
  if (typeof data === "string" || data === null || data instanceof Uint8Array) return null;
  let remedy = "use String()";
  if (data === undefined) remedy = "pass null for no data";
  else if (data instanceof ArrayBuffer || ArrayBuffer.isView(data)) remedy = "use new Uint8Array()";
  else if (typeof data === "object") remedy = "use JSON.stringify()";
  return `data must be a string, a Uint8Array or null, not ${describeValue(data)}: ${remedy}`;
}

export function findVersionProblem(version: unknown): string | null {
  if (Number.isInteger(version)) return null;
  return `a version must be a whole number such as stat.version, not ${describeValue(version)}`;
}

export function findListenerProblem(listener: unknown): string | null {
  if (listener === undefined || typeof listener === "function") return null;
  return `a watch must be a function that takes the event, not ${describeValue(listener)}`;
}

/** @param options Options of a read, which may set a watch. */
export function findWatchProblem(options: { readonly watch?: unknown } | undefined): string | null {
  if (options === undefined) return null;
  return findOptionsProblem(options, watchOptionNames) ?? findListenerProblem(options.watch);
}

export function findAclTypeProblem(acl: unknown): string | null {
  const isEntry = (entry: unknown) =>
    typeof entry === "object" && entry !== null && "perms" in entry && Number.isInteger(entry.perms) &&
    "scheme" in entry && typeof entry.scheme === "string" && "id" in entry && typeof entry.id === "string";
  if (Array.isArray(acl) && acl.every(isEntry)) return null;
  return 'an ACL must be an array such as [{ perms: Perms.read, scheme: "world", id: "anyone" }]';
}

/** @param options `timeoutMs` and `signal`, possibly mixed with the call's own options. */
export function findWaitOptionsProblem(options: unknown): string | null {
  const problem = findOptionsProblem(options, waitOptionNames);
  if (problem !== null || options === undefined) return problem;
  const { signal, timeoutMs } = options as { readonly signal?: unknown; readonly timeoutMs?: unknown };
  if (signal !== undefined && typeof (signal as AbortSignal | null)?.addEventListener !== "function") {
    return `signal must be an AbortSignal, not ${describeValue(signal)}: pass the controller's signal`;
  }
  if (timeoutMs === undefined || (typeof timeoutMs === "number" && !Number.isNaN(timeoutMs))) return null;
  return `timeoutMs must be a number of milliseconds, not ${describeValue(timeoutMs)}`;
}

/** @param what Name of the argument in the message, such as "a mode". */
export function findChoiceProblem(what: string, value: unknown, choices: readonly string[]): string | null {
  return choices.includes(value as string)
    ? null
    : `${what} must be one of ${choices.join(", ")}, not ${describeValue(value)}`;
}

/** @param auth The credential, such as `user:password`. It may be secret, so no message shows it. */
export function findCredentialsProblem(scheme: unknown, auth: unknown): string | null {
  if (typeof scheme === "string" && (typeof auth === "string" || auth instanceof Uint8Array)) return null;
  return 'credentials must be a scheme and a string, such as "digest" and "user:password"';
}

/** @returns A short description of a value. An object's content is omitted: it may be long or secret. */
export function describeValue(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === "object") {
    return Array.isArray(value) ? "a list" : `an object (${value.constructor?.name ?? "Object"})`;
  }
  if (typeof value === "function") return "a function";
  return typeof value === "string" ? JSON.stringify(value.slice(0, 40)) : String(value);
}

/** Formats a list of servers or ids as a reconfig request carries it. */
export function joinWithCommas(list: string | readonly (string | number)[] | undefined): string | null {
  if (list === undefined) return null;
  return typeof list === "string" ? list : list.join(",");
}
