import { type ConfigFiles, readText } from "./config_file.ts";
import type { ConfigProblem } from "./config_error.ts";
import { type ConfigNotice, makeWarning } from "./config_input.ts";
import type { ConfigEntry } from "./entries.ts";
import { directoryOf, type EnvFiles, envFilesVariable, type Environment, readEnvFiles } from "./env_files.ts";
import { prometheusProvider } from "./key_rows/monitoring.ts";
import { isAboutSecurity, isJavaOnly } from "./keys.ts";
import { type Piece, resolveText, type ShellScript, type Value } from "./shell_script.ts";
import { kerberosFileFlag } from "./java_security.ts";

/** Variables with JVM flags; a later one wins. The JVM itself reads the first two and the last. */
export const apacheVariables = [
  "JAVA_TOOL_OPTIONS",
  "JDK_JAVA_OPTIONS",
  "SERVER_JVMFLAGS",
  "JVMFLAGS",
  "_JAVA_OPTIONS",
] as const;
const debianVariables = ["JAVA_OPTS", ...apacheVariables];
/** Variables that Kafka's start script passes to the JVM. */
const kafkaVariables = [
  "KAFKA_HEAP_OPTS",
  "KAFKA_JVM_PERFORMANCE_OPTS",
  "KAFKA_JMX_OPTS",
  "KAFKA_OPTS",
  "EXTRA_ARGS",
];
/** The variables of the environment that a server takes JVM flags from. */
export const serverVariables: readonly string[] = [...apacheVariables, ...kafkaVariables];

/** The ZooKeeper settings that were found in JVM flags. */
export interface JavaFlags {
  readonly entries: readonly ConfigEntry[];
  /** All `-D` flags, for `${name}` in a JAAS file. */
  readonly properties: ReadonlyMap<string, string>;
  /** Names of all `-D` flags, also of those that cannot be evaluated. */
  readonly names: ReadonlySet<string>;
  /** Errors for flags that may be security settings, and that only a shell can evaluate. */
  readonly problems: readonly ConfigProblem[];
  /** Warnings about the other flags that are ignored. */
  readonly notices: readonly ConfigNotice[];
}

/**
 * Collects the settings that Apache's servers get as `-Dzookeeper.X=Y`: from the environment, and from the
 * files that Apache's and Debian's start scripts source.
 *
 * @param file Path of the zoo.cfg; undefined without one.
 * @throws {ConfigError} If a file cannot be read.
 * @see zkEnv.sh, zkServer.sh, Debian's /etc/init.d/zookeeper
 */
export function readJavaFlags(
  file: string | undefined,
  environment: Environment,
  files: ConfigFiles,
): JavaFlags {
  const variables = { ...environment };
  for (const name of serverVariables) {
    // Compose keeps the quotes in `- JVMFLAGS="-Da=1 -Db=2"`, which would turn all flags into one.
    variables[name] = variables[name]?.replace(/^\s*(["'])([^"']*\s-[^"']*)\1\s*$/, "$2");
  }
  const { main, other } = readEnvFiles(file, variables, files);
  const flags = new FlagReader(variables, files);
  const state = environment[envFilesVariable];
  // The flags of the environment stay in force even if a file replaces their variable.
  for (const name of apacheVariables) flags.readVariable(name, true);
  flags.readFiles(other, true);
  flags.readFiles(main, false);
  for (const name of kafkaVariables) flags.readVariable(name, state !== undefined);
  if (file !== undefined && state !== "sourced") {
    const bin = environment.ZOOBINDIR ?? `${directoryOf(file)}../bin`;
    if (files.isDirectory?.(bin)) flags.reportZkEnv(`${bin}/zkEnv.sh`);
  }
  return flags;
}

/** Matches one word. Blanks inside quotes around a flag or its value do not end the word. */
const wordPattern = /(?:(?<![^\s=])(?:"[^"]*"|'[^']*')|(?!\\\s)\S)+/g;
/** Flags that open a port for JMX, or load an exporter. */
const monitoring = /^-javaagent:|^-Dcom\.sun\.management\.jmxremote\.port=/;
const useShell = 'or start the server with zkServer.sh (see "zoon install-links"), which uses a shell';

class FlagReader implements JavaFlags {
  readonly entries: ConfigEntry[] = [];
  readonly properties = new Map<string, string>();
  readonly names = new Set<string>();
  readonly problems: ConfigProblem[] = [];
  readonly notices: ConfigNotice[] = [];
  readonly #environment: Environment;
  readonly #files: ConfigFiles;

  constructor(environment: Environment, files: ConfigFiles) {
    this.#environment = environment;
    this.#files = files;
  }

  readVariable(name: string, isHiddenFromApache: boolean): void {
    this.#read([{ text: this.#environment[name] ?? "", where: name }], isHiddenFromApache);
  }

  readFiles({ apache, debian }: EnvFiles, isHiddenFromApache: boolean): void {
    this.#readScript(apache, apacheVariables, isHiddenFromApache);
    this.#readScript(debian, debianVariables, isHiddenFromApache);
  }

  /** Reports `-D` flags that somebody has added to Apache's zkEnv.sh, which only a shell can run. */
  reportZkEnv(path: string): void {
    readText(path, this.#files)?.split("\n").forEach((line, at) => {
      for (const [text, key, value] of line.replace(/(?:^|\s)#.*/, "").matchAll(/-D([^\s=]+)=([^\s"']*)/g)) {
        if (this.properties.get(key) === value) continue;
        this.#reportFlag(key, value, { text, where: `${path}:${at + 1}`, uncertainty: "conditional" });
      }
    });
  }

  #readScript(script: ShellScript, names: readonly string[], isHiddenFromApache: boolean): void {
    for (const piece of script.unread) this.#reportUnknownExpansion(piece);
    // Apache's start script opens this port.
    const jmxPort = script.valueOf("JMXPORT") ?? [];
    if (resolveText(jmxPort) !== "") {
      this.#reportMonitoring(`JMXPORT=${formatAsWritten(jmxPort)}`, jmxPort[0].where);
    }
    const [autocreate] =
      script.valueOf("ZOO_DATADIR_AUTOCREATE_DISABLE")?.filter((each) => resolveText([each]) !== "") ?? [];
    if (autocreate !== undefined) {
      const uncertainty = autocreate.uncertainty && "conditional";
      this.#read(
        [{ ...autocreate, uncertainty, text: "-Dzookeeper.datadir.autocreate=false" }],
        isHiddenFromApache,
      );
    }
    for (const name of names) {
      // `JVMFLAGS="$JVMFLAGS …"` needs no warning if the variable was not set.
      const value =
        script.valueOf(name)?.filter(({ text, uncertainty }) =>
          uncertainty !== "missing" || !debianVariables.includes(text.replace(/[${}]/g, ""))
        ) ?? [];
      // The JVM reads `JAVA_TOOL_OPTIONS` and similar variables only if they are exported.
      const isSeen = !name.endsWith("_OPTIONS") || script.exported.has(name) ||
        this.#environment[name] !== undefined;
      this.#read(
        isSeen
          ? value
          : value.map((piece) => ({ ...piece, uncertainty: piece.uncertainty ?? "conditional" })),
        isHiddenFromApache,
      );
    }
  }

  #read(flags: Value, isHiddenFromApache: boolean): void {
    for (const word of splitWords(flags)) {
      const flag = formatAsWritten(word).replace(/(?<![^=])(["'])(.*?)\1/gs, "$2");
      const [, key, value = ""] = /^-D([^=]+)(?:=(.*))?$/s.exec(flag) ?? [];
      const { where } = word[0];
      const uncertain = word.find(isExpression) ?? word.find(({ uncertainty }) => uncertainty);
      if (monitoring.test(flag)) this.#reportMonitoring(flag, where);
      else if (uncertain !== undefined) {
        this.#reportWord(word, uncertain);
        // An unset variable expands to nothing, so the flag that follows it is still valid.
        if (word[0].uncertainty === "missing") this.#read(word.slice(1), isHiddenFromApache);
      } else if (flag.startsWith("@")) this.#readArgumentFile(flag.slice(1), where, isHiddenFromApache);
      else if (key !== undefined) {
        this.properties.set(key, value);
        this.names.add(key);
        if (isSetting(key)) this.entries.push({ key, value, where, isJavaFlag: true, isHiddenFromApache });
      }
    }
  }

  /** Java also reads flags from a file named by `@file`. */
  #readArgumentFile(path: string, where: string, isHiddenFromApache: boolean): void {
    const text = readText(path, this.#files);
    if (text === undefined) {
      addOnce(this.problems, { where, rule: `names the file @${path} for JVM flags, but it does not exist` });
    } else this.#read([{ text: text.replace(/#.*/g, ""), where: path }], isHiddenFromApache);
  }

  /** Warns that JMX and Java agents do not work with Zoon, and suggests Prometheus. */
  #reportMonitoring(flag: string, where: string): void {
    const message =
      `Zoon has no JMX and loads no Java agents. For Prometheus set metricsProvider.className=${prometheusProvider}`;
    addOnce(
      this.notices,
      makeWarning(
        message,
        { line: where, flag },
        "monitor this server by Prometheus or mntr, and then remove only this flag",
      ),
    );
  }

  /** Reports a word that cannot be fully evaluated, unless only Java uses it, like `-Xmx$(…)`. */
  #reportWord(word: Value, uncertain: Piece): void {
    const [name, value = ""] = formatAsWritten(word).split(/=(.*)/s);
    // Classify the flag by its prefix, which ends at the first expression or where `uncertainty` changes.
    const end = word.findIndex((each) => isExpression(each) || each.uncertainty !== word[0].uncertainty);
    const head = (end < 0 ? `${name}=` : formatAsWritten(word.slice(0, end))).replace(/^["']/, "");
    const [, key] = /^-D([^=]+)=/.exec(head) ?? [];
    if (key !== undefined) this.#reportFlag(key, value, uncertain);
    else if (/^(?:@|-D|-$)/.test(head)) {
      this.#reportUnknownExpansion({ ...uncertain, text: name, uncertainty: "unknown" });
    }
    for (const piece of word.filter(isExpression)) {
      if (head === "" || piece.text.includes("-D")) this.#reportUnknownExpansion(piece);
    }
  }

  /** Reports a `-D` flag that cannot be fully evaluated. */
  #reportFlag(key: string, value: string, piece: Piece): void {
    this.properties.delete(key);
    this.names.add(key);
    // `reportJavaSecurity` names these. A wrong krb5.conf lets nobody in, so it need not stop the start.
    if (!isSetting(key) || key === kerberosFileFlag) return;
    if (!isAboutSecurity(key)) return this.#warn(`-D${key}=${value}`, piece.where);
    const reason = isExpression(piece) ? "evaluate its value" : "tell whether this line takes effect";
    const rule = `may be a security setting, and Zoon cannot ${reason}: set the key in zoo.cfg, ${useShell}`;
    addOnce(this.problems, { key, value, where: piece.where, rule });
  }

  /** Reports an expression that could expand to any flags. */
  #reportUnknownExpansion({ text, where, uncertainty }: Piece): void {
    if (uncertainty === "missing" && !isAboutSecurity(text)) return this.#warn(text, where);
    // Do not print the value: it may be a password.
    const rule =
      `${text.replace(/=.*/s, "=…")} may supply JVM flags for security, and Zoon cannot evaluate it: ` +
      `write the flags out literally, ${useShell}`;
    addOnce(this.problems, { where, rule });
  }

  #warn(part: string, line: string): void {
    addOnce(
      this.notices,
      makeWarning(
        "Zoon cannot evaluate part of the JVM flags, and ignores it",
        { line, part },
        "if that part sets a key of ZooKeeper, set the key in zoo.cfg. Otherwise no action is needed",
      ),
    );
  }
}

function isExpression({ uncertainty }: Piece): boolean {
  return uncertainty === "unknown" || uncertainty === "missing";
}

function formatAsWritten(value: Value): string {
  return value.map(({ text }) => text).join("");
}

/** Splits a value into words at whitespace. Each character and each expression becomes one piece. */
function splitWords(value: Value): Value[] {
  const pieces = value.flatMap((piece) =>
    isExpression(piece) ? [piece] : piece.text.split("").map((text) => ({ ...piece, text }))
  );
  const outline = pieces.map((piece) => isExpression(piece) ? "$" : piece.text).join("");
  return Array.from(
    outline.matchAll(wordPattern),
    ({ index, 0: word }) => pieces.slice(index, index + word.length),
  );
}

function addOnce<T>(list: T[], item: T): void {
  if (!list.some((each) => JSON.stringify(each) === JSON.stringify(item))) list.push(item);
}

function isSetting(key: string): boolean {
  return key.startsWith("zookeeper.") || key.startsWith("jute.maxbuffer") || isJavaOnly(key);
}
