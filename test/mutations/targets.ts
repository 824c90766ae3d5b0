import type { Mutation } from "./mutation.ts";

const rule = "cli/lib/connect/which_server/target_rule.ts";
const ruleTest = "test/unit/cli/lib/connect/target_rule_test.ts";

/** The choice of a command's servers, ensemble and data. */
export const targets: readonly Mutation[] = [
  {
    bug: "a local ensemble owns any host that has its port",
    file: "cli/lib/connect/which_server/running_ensemble.ts",
    from: '[ensembleHost, "localhost", "0.0.0.0"].includes(host.toLowerCase()) && ',
    to: "",
    noticedBy: ["test/unit/cli/lib/connect/running_ensemble_test.ts"],
  },
  {
    bug: "a socket on another address counts as the listener",
    file: "cli/lib/kit/process/port_owner.ts",
    from: "listeners.filter(({ host }) => host === bound)",
    to: "listeners",
    noticedBy: ["test/unit/cli/lib/kit/port_owner_test.ts"],
  },
  {
    bug: "servers that cannot be checked are taken in silence",
    file: rule,
    from: 'if (use === "yes" && named',
    to: 'if (use !== "no" && named',
    noticedBy: [ruleTest],
  },
  {
    bug: "an ensemble's directory overrides ZOON_SERVER",
    file: rule,
    from: "if (isStrict) return",
    to: "if (ensemble === undefined) return",
    noticedBy: [ruleTest],
  },
  {
    bug: "a running server's data counts as a copy",
    file: rule,
    from: "place.servers === undefined && !place.isRunning",
    to: "place.servers === undefined",
    noticedBy: [ruleTest],
  },
  {
    bug: "a zoo.cfg counts although its server has another port",
    file: "cli/lib/connect/which_server/place.ts",
    from: 'await data.checkProcesses(data.own) !== "no"',
    to: "true",
    noticedBy: [ruleTest],
  },
  {
    bug: "a fault goes to the ensemble on the default ports, whatever the servers are",
    file: rule,
    from: 'await other?.isUsedBy(servers) === "yes" ? other : undefined',
    to: "other",
    noticedBy: [ruleTest],
  },
];
