/**
 * How other terminals talk to the launcher over its socket: one line of JSON each way, then the connection
 * ends.
 */
import { z } from "zod";
import { fsyncDelayMs } from "../../../src/local_ensemble/fsync_delay.ts";
import { serverActionNames, undoneStates } from "./server_actions.ts";
import { localServerView } from "./server_view.ts";

export const controlRequest = z.discriminatedUnion("command", [
  z.object({ command: z.literal("status") }),
  /** `nodes` holds server ids or `leader`, as the user typed them. The launcher validates them. */
  z.object({
    command: z.enum(serverActionNames),
    nodes: z.array(z.string()).max(1000),
    /** The fsync delay of the command `slow`. */
    delayMs: z.number().int().min(1).max(fsyncDelayMs.max).optional(),
  }).refine(({ command, nodes }) => nodes.length > 0 || command in undoneStates),
  z.object({ command: z.literal("down") }),
]);

/** A command for the launcher. */
export type ControlRequest = z.infer<typeof controlRequest>;

const actionResult = z.object({
  node: z.number(),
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
    nodes: z.array(localServerView),
  }),
  z.object({ kind: z.literal("results"), results: z.array(actionResult) }),
  z.object({ kind: z.literal("down") }),
  /** The command is invalid, or impossible now. */
  z.object({ kind: z.literal("refused"), message: z.string() }),
]);

/** The launcher's answer. */
export type ControlReply = Readonly<z.infer<typeof controlReply>>;
