import type { Mutation } from "./mutation.ts";

const dataRules = "cli/lib/server_data/look_back/data_rules.ts";
const targetRules = "cli/lib/connect/which_server/target_rules.ts";
const rulesTest = "test/unit/cli/lib/connect/target_rules_test.ts";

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
    file: dataRules,
    from: 'if (answer === "yes") return',
    to: 'if (answer !== "no") return',
    noticedBy: [rulesTest],
  },
  {
    bug: "an ensemble's directory overrides ZOON_SERVER",
    file: dataRules,
    from: "(variable ?? servers) === servers ? take() : refuseBoth(servers)",
    to: "take()",
    noticedBy: [rulesTest],
  },
  {
    bug: "a running server's data counts as a copy",
    file: dataRules,
    from: "data.listed === undefined && !data.isInUse",
    to: "data.listed === undefined",
    noticedBy: [rulesTest],
  },
  {
    bug: "a zoo.cfg counts although its server has another port",
    file: dataRules,
    from: 'await data.isUsedBy(data.own) !== "no"',
    to: "true",
    noticedBy: [rulesTest],
  },
  {
    bug: "a fault goes to the ensemble on the default ports, whatever the servers are",
    file: targetRules,
    from: 'typeof other === "object" && other.owns(servers)',
    to: 'typeof other === "object"',
    noticedBy: [rulesTest],
  },
];
