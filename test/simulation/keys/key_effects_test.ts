import { test } from "bun:test";
import { simulatedEffects } from "./all_effects.ts";

for (const { title, check } of simulatedEffects) test(title, check);
