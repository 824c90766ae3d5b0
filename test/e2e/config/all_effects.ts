import type { KeyEffect } from "../../kit/config/key_effect.ts";
import { requestEffects } from "./request_effects.ts";
import { socketEffects } from "./socket_effects.ts";
import { tlsEffects } from "./tls_effects.ts";

/** The keys whose effect is watched on the executable. */
export const executableEffects: readonly KeyEffect[] = [...requestEffects, ...socketEffects, ...tlsEffects];
