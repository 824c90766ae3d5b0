/** Rolling migration from releases before 3.8. */
import { isLong } from "./long.ts";
import type { MigrationPlan } from "./migration.ts";
import { testMigrations } from "./migration_suite.ts";
import { target } from "./target.ts";

const plans: Pick<MigrationPlan, "from" | "between">[] = [{ from: "apache-3.4" }];
if (isLong) {
  plans.push(
    { from: "apache-3.4.6" },
    { from: "apache-3.4", between: "SASL" },
    { from: "apache-3.5", between: "TLS" },
    { from: "apache-3.6" },
    { from: "apache-3.7" },
  );
}

testMigrations(plans.map((plan) => ({ ...plan, to: target, fresh: false, back: true, client: "kazoo" })));
