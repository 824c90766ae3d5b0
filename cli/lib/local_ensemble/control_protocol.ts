/**
 * How other terminals talk to the launcher over its socket: one line of JSON each way, then the connection
 * ends.
 */
import { z } from "zod";
import { fsyncDelayMs } from "../../../src/local_ensemble/fsync_delay.ts";
import { localServerStates } from "../../../src/local_ensemble/server_state.ts";
import { serverActionNames, undoneStates } from "./server_actions.ts";

const localServerView = z.object({
  id: z.number(),
  role: z.enum(["participant", "observer"]),
  state: z.enum(localServerStates),
  /** Why the server is down; null while it runs. */
  reason: z.string().nullable(),
  /** The kind of that reason. */
  cause: z.enum(["killed", "stopped", "stoppedByOther", "failed"]).nullable(),
  pid: z.number().nullable(),
  /** Address for clients, `host:port`. */
  client: z.string(),
  quorumPort: z.number(),
  electionPort: z.number(),
  /** The last known zxid, in hexadecimal with `0x`. */
  zxid: z.string().nullable(),
  connections: z.number().nullable(),
  rssBytes: z.number().nullable(),
  /** True while the server is cut off from the other servers. */
  isCut: z.boolean().default(false),
  /** The delay that a slow disk adds to each fsync; 0 if the disk is not slow. */
  fsyncDelayMs: z.number().default(0),
  log: z.string(),
});

/** The state and statistics of a server. */
export type LocalServerView = Readonly<z.infer<typeof localServerView>>;

export const controlRequest = z.discriminatedUnion("command", [
  z.object({ command: z.literal("status") }),
  /** `servers` holds server ids or `leader`, as the user typed them. The launcher validates them. */
  z.object({
    command: z.enum(serverActionNames),
    servers: z.array(z.string()).max(1000),
    /** The fsync delay of the command `slow`. */
    delayMs: z.number().int().min(1).max(fsyncDelayMs.max).optional(),
  }).refine(({ command, servers }) => servers.length > 0 || command in undoneStates),
  z.object({ command: z.literal("down") }),
]);

/** A command for the launcher. */
export type ControlRequest = z.infer<typeof controlRequest>;

const actionResult = z.object({
  server: z.number(),
  done: z.boolean(),
  message: z.string(),
});

export type ActionResult = Readonly<z.infer<typeof actionResult>>;

export const controlReply = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("status"),
    /** Process id of the launcher. */
    pid: z.number(),
    upMs: z.number(),
    servers: z.array(localServerView),
  }),
  z.object({ kind: z.literal("results"), results: z.array(actionResult) }),
  z.object({ kind: z.literal("down") }),
  /** The command is invalid, or impossible now. */
  z.object({ kind: z.literal("refused"), message: z.string() }),
]);

/** The launcher's answer. */
export type ControlReply = Readonly<z.infer<typeof controlReply>>;

/** On the socket, a server is called a node. */
const wireKeys = new Map([["server", "node"], ["servers", "nodes"]]);
const ownKeys = new Map(wireKeys.entries().map(([own, wire]) => [wire, own]));

export function formatControlLine(message: object): string {
  return `${JSON.stringify(message, (_, value) => renameKeys(value, wireKeys))}\n`;
}

/** @returns Undefined if the line is not such a message. */
export function parseControlLine<Message>(schema: z.ZodType<Message>, line: string): Message | undefined {
  try {
    return schema.parse(JSON.parse(line, (_, value) => renameKeys(value, ownKeys)));
  } catch {
    return undefined;
  }
}

function renameKeys(value: unknown, names: ReadonlyMap<string, string>): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [names.get(key) ?? key, each]));
}
