import { type ConfigFiles, readText } from "./config_file.ts";
import type { ConfigProblem } from "./config_error.ts";
import { type ConfigNotice, notice } from "./config_parts.ts";
import type { ConfigEntry } from "./entries.ts";
import { isJavaOnly, prometheusProvider } from "./keys.ts";
import { type Gap, ShellScript } from "./shell_script.ts";

/**
 * Environment variables with JVM flags. Java reads them itself, or the start scripts of Apache and Kafka
 * pass them on.
 */
const flagVariables = [
  "JAVA_TOOL_OPTIONS",
  "JDK_JAVA_OPTIONS",
  "SERVER_JVMFLAGS",
  "JVMFLAGS",
  "KAFKA_HEAP_OPTS",
  "KAFKA_JVM_PERFORMANCE_OPTS",
  "KAFKA_JMX_OPTS",
  "KAFKA_OPTS",
  "EXTRA_ARGS",
] as const;
/** Java reads this one last. */
const lastVariable = "_JAVA_OPTIONS";
/**
 * Variables in scripts, with flags for the server. Debian's service has a name of its own; its zkServer.sh
 * has Apache's.
 */
const apacheVariables: ReadonlySet<string> = new Set(["SERVER_JVMFLAGS", "JVMFLAGS"]);
const debianVariables: ReadonlySet<string> = new Set(["JAVA_OPTS", ...apacheVariables]);
/** Shell scripts beside zoo.cfg that Apache's start script runs first. */
const apacheScripts = ["zookeeper-env.sh", "java.env"] as const;
/** The same for Debian's. It also runs the second file, if zoo.cfg is in /etc/zookeeper. */
const debianScript = "environment";
const debianDefaults = "/etc/default/zookeeper";

/** Values of the environment's variables. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** The settings among JVM flags. */
export interface JavaFlags {
  readonly entries: readonly ConfigEntry[];
  /** Flags that may protect the server, and whose value is unknown here. */
  readonly problems: readonly ConfigProblem[];
  /** Other flags that are unknown here. */
  readonly notices: readonly ConfigNotice[];
}

/**
 * Collects the settings that Apache's servers get as `-Dzookeeper.X=Y`: from the environment, then from the
 * scripts beside zoo.cfg that Apache's and Debian's start scripts run.
 *
 * @param file Path of the zoo.cfg; undefined without one.
 * @throws {ConfigError} If a script cannot be read.
 * @see zkEnv.sh, zkServer.sh, Debian's /etc/init.d/zookeeper
 */
export function readJavaFlags(
  file: string | undefined,
  environment: Environment,
  files: ConfigFiles,
): JavaFlags {
  const flags = new FlagReader(files);
  for (const name of flagVariables) flags.read(withoutOuterQuotes(environment[name] ?? ""), name);
  const jmxPort = environment[jmxVariable] ?? "";
  if (jmxPort !== "") flags.reportMonitoring(`${jmxVariable}=${jmxPort}`, "environment");
  if (file !== undefined) readScripts(file, environment, files, flags);
  flags.read(environment[lastVariable] ?? "", lastVariable);
  return flags;
}

/** Compose passes the quotes of `- JVMFLAGS="-Da=1 -Db=2"` on. They would make one flag of all. */
function withoutOuterQuotes(flags: string): string {
  return flags.trim().replace(/^(["'])([^"']*\s-[^"']*)\1$/, "$2");
}

function readScripts(file: string, environment: Environment, files: ConfigFiles, flags: FlagReader): void {
  const directory = file.slice(0, Math.max(file.lastIndexOf("/"), file.lastIndexOf("\\")) + 1);
  const known: Environment = {
    ...environment,
    // Apache's start script sets it.
    ZOOCFGDIR: directory === "" ? "." : directory.slice(0, -1) || "/",
  };
  const run = (paths: readonly string[], variables: ReadonlySet<string>) => {
    const script = new ShellScript({
      // The flags of the environment have been read, and an unset variable of this kind has none.
      variable: (name) => debianVariables.has(name) ? "" : known[name],
      include: (path) => readText(path, files),
    });
    for (const path of paths) {
      const text = readText(path, files);
      if (text !== undefined) script.run(text, path);
    }
    const { assignments, unread } = script;
    for (const { gap, where } of unread) flags.reportGap({ where }, gap, false);
    assignments.forEach(({ name, value, path, line }, at) => {
      const isReplaced = assignments.slice(at + 1).some((later) => later.name === name && later.replaces);
      if (name === jmxVariable && !isReplaced && value !== "") {
        flags.reportMonitoring(`${name}=${value}`, `${path}:${line}`);
      }
      if (variables.has(name) && !isReplaced) {
        flags.read(value, `${path}:${line}`, (character) => script.gapOf(character));
      }
    });
  };
  run(apacheScripts.map((name) => directory + name), apacheVariables);
  const isDebian = (files.absolute?.(file) ?? file).startsWith("/etc/zookeeper/");
  run([directory + debianScript, ...(isDebian ? [debianDefaults] : [])], debianVariables);
}

/** Words, in which quotes keep blanks together. */
const wordPattern = /(?:"[^"]*"|'[^']*'|\\\s|[^\s"']|["'])+/g;
/** Parts of the names of keys and variables that are about protection. */
const protective = /acl|auth|sasl|ssl|tls|jaas|kerberos|krb|secur|super|secret|passw|whitelist|fips|admin\./i;

/** Flags that open a port for JMX, or load an exporter. */
const monitoring = /^-javaagent:|^-Dcom\.sun\.management\.jmxremote\.port=/;
/** Apache's start scripts open a port for JMX if this variable has one. */
const jmxVariable = "JMXPORT";

class FlagReader implements JavaFlags {
  readonly entries: ConfigEntry[] = [];
  readonly problems: ConfigProblem[] = [];
  readonly notices: ConfigNotice[] = [];
  readonly #files: ConfigFiles;

  constructor(files: ConfigFiles) {
    this.#files = files;
  }

  /** @param gapOf Returns the gap that a character of the flags stands for. */
  read(flags: string, where: string, gapOf: (character: string) => Gap | undefined = () => undefined): void {
    for (const [word] of flags.replace(/\\\s+/g, " ").matchAll(wordPattern)) {
      const flag = word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2");
      const gap = [...flag].map(gapOf).find((each) => each !== undefined);
      const written = gap === undefined ? flag : [...flag].map((each) => gapOf(each)?.text ?? each).join("");
      const [, key, value] = /^-D([^=]+)(?:=(.*))?$/s.exec(written) ?? [];
      if (monitoring.test(written)) this.reportMonitoring(written, where);
      else if (gap !== undefined) this.reportGap({ key, value, where }, gap, /^-/.test(flag));
      else if (flag.startsWith("@")) this.#include(flag.slice(1), where);
      else if (key !== undefined && isSetting(key)) {
        this.entries.push({ key, value: value ?? "", where, isJavaFlag: true });
      }
    }
  }

  /** Says that monitoring which uses Java will see nothing, and what to use. */
  reportMonitoring(flag: string, where: string): void {
    const message =
      `Zoon has no JMX and loads no Java agents. For Prometheus set metricsProvider.className=${prometheusProvider}`;
    this.notices.push(notice(message, { line: where, flag }));
  }

  /** Java takes flags from a file, too, if its name has an @ before it. */
  #include(path: string, where: string): void {
    const text = readText(path, this.#files);
    if (text === undefined) {
      this.problems.push({ where, rule: `names the file @${path} for JVM flags, but it does not exist` });
    } else this.read(text.replace(/#.*/g, ""), path);
  }

  /** @param isFlag The gap is in a flag, and does not stand for whole ones. */
  reportGap(flag: Omit<ConfigProblem, "rule">, { text, isUnset }: Gap, isFlag: boolean): void {
    const { key, where } = flag;
    // -Xmx$(…) is for Java itself, and -Dx=$Y for another program.
    if (key === undefined ? isFlag : !isSetting(key)) return;
    if (key !== undefined && protective.test(key)) {
      const rule =
        `may be a security setting, and Zoon cannot evaluate ${text}: write its value, or set the key in zoo.cfg`;
      this.problems.push({ ...flag, rule });
    } else if (key === undefined && (!isUnset || protective.test(text))) {
      const rule = `${text} may supply JVM flags for security, and Zoon cannot evaluate it: ` +
        "write the flags themselves";
      this.problems.push({ where, rule });
    } else {
      this.notices.push(notice("Zoon cannot evaluate a part of the JVM flags, and ignores it", {
        line: where,
        part: key === undefined ? text : `-D${key}=${text}`,
      }));
    }
  }
}

function isSetting(key: string): boolean {
  return key.startsWith("zookeeper.") || isJavaOnly(key);
}
