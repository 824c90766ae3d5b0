import * as z from "zod/mini";
import { readJsonBody } from "./json_body.ts";
import {
  type Caller,
  type CommandHost,
  type CommandOutcome,
  refuseIfNotAllowed,
} from "./snapshot_command.ts";

/** The server interface that the `shed_connections` command uses. */
export interface ShedCommandHost extends Pick<CommandHost, "authenticate"> {
  /**
   * Disconnects this percentage of the clients, across all processes. `done` gets the number disconnected.
   */
  shed(percentage: number, done: (count: number) => void): void;
}

const example = 'send a body such as {"percentage": 25}';

/**
 * The command `shed_connections`: disconnects a part of the clients, which then spread over all servers
 * (ZOOKEEPER-5015). It is for the super user. Errors begin as Apache's do.
 */
export async function shedConnections(
  { authenticate, shed }: ShedCommandHost,
  caller: Caller,
  body: AsyncIterable<Uint8Array> | null,
): Promise<CommandOutcome> {
  const refusal = refuseIfNotAllowed("shed_connections", { authenticate, isEnabled: true }, caller);
  if (refusal !== undefined) return refusal;
  const percentage = await readPercentage(body);
  if (typeof percentage === "string") return { status: 400, error: percentage };
  const count = await new Promise<number>((done) => shed(percentage, done));
  return { status: 200, fields: { connections_shed: count, percentage_requested: percentage } };
}

/** @returns The percentage, or what is wrong with the body. */
async function readPercentage(body: AsyncIterable<Uint8Array> | null): Promise<number | string> {
  const read = await readJsonBody(body, example);
  if ("error" in read) return read.error;
  const request = z.object({ percentage: z.union([z.number(), z.string()]) }).safeParse(read.json);
  if (!request.success) return `Missing required field: percentage; ${example}`;
  // Apache also accepts a quoted number, and drops any fractional part.
  const number = z.coerce.number().check(z.gte(0), z.lte(100)).safeParse(request.data.percentage);
  return number.success ? Math.trunc(number.data) : "Percentage must be between 0 and 100";
}
