/** Environment variable that `npm test` sets to "1", unless it runs with `--all` or with groups. */
export const quickVariable = "ZOON_TEST_QUICK";

/** True in the quick run. The tests that take longest then try fewer seeds and crash points. */
export const isQuickRun: boolean = process.env[quickVariable] === "1";
