import { quickVariable } from "./run_variables.ts";

/** True in a bare `npm test` or `bun test`. Slow tests then try fewer cases, or are left to CI. */
export const isQuickRun: boolean = process.env[quickVariable] === "1";
