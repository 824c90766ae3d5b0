/** Rolling migration from Apache 3.8 and later, on fresh data directories. */
import { isLong } from "./long.ts";
import { listMigrations, testMigrations } from "./migration_suite.ts";
import { target } from "./target.ts";

testMigrations(
  isLong
    ? listMigrations(true)
    : [{ from: "apache-3.8", to: target, fresh: true, back: true, client: "kazoo" }],
);
