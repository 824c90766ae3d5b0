/** Environment variables by which the runner describes a run to the tests. */

/** If it is "1", this is the quick run: see quick_run.ts. */
export const quickVariable = "ZOON_TEST_QUICK";

/** If it is "1", tests use `dist/zoon` as it is. */
export const builtVariable = "ZOON_TEST_BUILT";

/** It names a directory. Each process writes the path of its current test file there, under its pid. */
export const progressVariable = "ZOON_TEST_PROGRESS";

/** It names the platform of `dist/zoon`, if that is not this machine's: see test/platforms/namespace.ts. */
export const platformVariable = "ZOON_TEST_PLATFORM";
