/** `bun test` loads this file before the tests: see bunfig.toml. */
import { afterAll } from "bun:test";
import { cleanUp } from "./clean_up.ts";

afterAll(cleanUp, 60_000);
