import { test } from "bun:test";
import { executableEffects } from "./all_effects.ts";

for (const { title, check, cannotRun } of executableEffects) test.skipIf(cannotRun === true)(title, check);
