/** Rolling migration from Apache 3.8 and later, on the same data directories. */
import { isLong } from "./long.ts";
import { listMigrations, testMigrations } from "./migration_suite.ts";
import { target } from "./target.ts";

testMigrations(
  isLong
    ? listMigrations(false)
    : [{ from: "apache-3.10", to: target, fresh: false, back: true, client: "java-3.10", secured: true }],
);
