import type { KeyEffect } from "../../kit/config/key_effect.ts";
import { clientEffects } from "./client_effects.ts";
import { diskEffects } from "./disk_effects.ts";
import { ensembleEffects } from "./ensemble_effects.ts";

/** The keys whose effect is watched in virtual time. Times are in ms, unless a title names a unit. */
export const simulatedEffects: readonly KeyEffect[] = [...clientEffects, ...diskEffects, ...ensembleEffects];
