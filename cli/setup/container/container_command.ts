import { basename } from "node:path";

/** The parsed command line of a container. */
export interface ContainerCommand {
  /**
   * True if the command starts the server: it is empty, `zkServer.sh start-foreground`, or another image's
   * start script.
   */
  readonly isServer: boolean;
  /** The name or path of the zoo.cfg that the command names. */
  readonly file?: string;
}

/** @param isOwnScript True if the user has put a script at this path. */
export function readContainerCommand(
  [program = "", ...args]: readonly string[],
  isOwnScript: (path: string) => boolean,
): ContainerCommand {
  const name = basename(program);
  if (name === "" || program === "/etc/confluent/docker/run") return { isServer: true };
  if (name === "run.sh") {
    return isOwnScript(program) ? { isServer: false } : { isServer: true, file: args[0] };
  }
  if (name === "zoon") return { isServer: false, file: args.find((word) => word.endsWith(".cfg")) };
  if (name !== "zkServer.sh") return { isServer: false };
  const words = args.flatMap((word) => /^(--config)=(.*)/s.exec(word)?.slice(1) ?? word);
  const at = words.indexOf("--config");
  const [, file] = at < 0 ? words : words.toSpliced(at, 2);
  const isServer = args[0] === "start-foreground";
  return { isServer, file: at < 0 || file?.includes("/") ? file : `${words[at + 1]}/${file ?? "zoo.cfg"}` };
}
