/** Finds the files that Apache's and Debian's start scripts source, such as `java.env`, and reads them. */
import { type ConfigFiles, readSize, readText } from "./config_file.ts";
import { resolveText, ShellScript } from "./shell_script.ts";

/** Environment variables, by name. */
export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Environment variable that is set if `zkServer.sh` or a similar name started this process. It says what has
 * happened to the files in `ZOOCFGDIR`: "sourced" by a shell, or "unread" on a system without one.
 */
export const envFilesVariable = "ZOON_ENV_FILES";

const [zookeeperEnv, javaEnv, debianEnv] = ["zookeeper-env.sh", "java.env", "environment"];
const debianDefaults = "/etc/default/zookeeper";

/** The variables that are set after the files of one directory have been sourced. */
export interface EnvFiles {
  /** The variables that are set after sourcing the same files as Apache's zkEnv.sh. */
  readonly apache: ShellScript;
  /**
   * The variables after the files of Debian's service, which does not pass on the flags of its environment.
   */
  readonly debian: ShellScript;
}

/**
 * @param file Path of the zoo.cfg; undefined without one.
 * @returns `main` is from the configuration directory. If zkServer.sh was given a zoo.cfg in another
 *   directory, `other` is from there: Apache ignores those files, but a Zoon server may depend on them.
 * @throws {ConfigError} If a file cannot be read. A shell would go on without it.
 */
export function readEnvFiles(
  file: string | undefined,
  environment: Environment,
  files: ConfigFiles,
): { readonly main: EnvFiles; readonly other: EnvFiles } {
  const own = file === undefined ? undefined : directoryOf(file);
  const state = environment[envFilesVariable];
  const main = state === undefined ? own : `${environment.ZOOCFGDIR}/`;
  // The contents are compared, because a directory may have several names.
  const [ownTexts, mainTexts] = [own, main].map((directory) =>
    state && directory !== undefined &&
    [zookeeperEnv, javaEnv, debianEnv].map((name) => readText(directory + name, files)).join("\0")
  );
  return {
    main: readDirectory(state === "sourced" ? undefined : main, environment, files),
    other: readDirectory(ownTexts === mainTexts ? undefined : own, omitJvmFlagVariables(environment), files),
  };
}

/** @returns The directory of a file, with a trailing separator; "" for the current directory. */
export function directoryOf(file: string): string {
  return file.replace(/[^\\/]*$/, "");
}

function readDirectory(
  directory: string | undefined,
  environment: Environment,
  files: ConfigFiles,
): EnvFiles {
  const ZOOCFGDIR = directory === "" ? "." : directory?.slice(0, -1) || "/";
  const [apache, debian] = [environment, omitJvmFlagVariables(environment)].map((variables) =>
    new ShellScript({
      getEnvironmentVariable: (name) => name === "ZOOCFGDIR" ? ZOOCFGDIR : variables[name],
      readText: (path) => readText(path, files),
      readSize: (path) => readSize(path, files),
      isDirectory: (path) => files.isDirectory?.(path) ?? false,
    })
  );
  if (directory === undefined) return { apache, debian };
  apache.source(directory + zookeeperEnv);
  // The file just sourced may have set ZOOCFGDIR to another directory.
  const named = resolveText(apache.valueOf("ZOOCFGDIR") ?? []);
  if (named === ZOOCFGDIR || named === undefined || !apache.source(`${named}/${javaEnv}`)) {
    apache.source(directory + javaEnv, named === ZOOCFGDIR);
  }
  debian.source(directory + debianEnv);
  if (/^\/etc\/zookeeper(?:\/|$)/.test(files.absolute?.(ZOOCFGDIR) ?? ZOOCFGDIR)) {
    debian.source(debianDefaults);
  }
  return { apache, debian };
}

function omitJvmFlagVariables(environment: Environment): Environment {
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !/JVMFLAGS$|JAVA_(?:TOOL_)?OPT|^JMXPORT$/.test(name)),
  );
}
