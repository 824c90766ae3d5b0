import { calibration } from "./calibration.ts";
import { clickHouse } from "./clickhouse.ts";
import { commands } from "./commands.ts";
import { consensus } from "./consensus.ts";
import { damage } from "./damage.ts";
import { elections } from "./elections.ts";
import { health } from "./health.ts";
import { invariants } from "./invariants.ts";
import { io } from "./io.ts";
import { knownBugs } from "./known_bugs.ts";
import { limits } from "./limits.ts";
import type { Mutation } from "./mutation.ts";
import { oneRoundTrip } from "./one_round_trip.ts";
import { outages } from "./outages.ts";
import { permissions } from "./permissions.ts";
import { pipelining } from "./pipelining.ts";
import { recipes } from "./recipes.ts";
import { rest } from "./rest.ts";
import { sessions } from "./sessions.ts";
import { storage } from "./storage.ts";
import { subtrees } from "./subtrees.ts";
import { targets } from "./targets.ts";

/** By area. */
export const mutations: Readonly<Record<string, readonly Mutation[]>> = {
  consensus,
  invariants,
  "one round trip": oneRoundTrip,
  "known bugs": knownBugs,
  storage,
  io,
  damage,
  sessions,
  limits,
  rest,
  elections,
  health,
  recipes,
  permissions,
  pipelining,
  subtrees,
  targets,
  outages,
  calibration,
  commands,
  "ClickHouse": clickHouse,
};
