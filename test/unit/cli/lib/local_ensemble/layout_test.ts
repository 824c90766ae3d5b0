import { describe, expect, test } from "bun:test";
import { basePortMax } from "../../../../../cli/lib/local_ensemble/ensemble_limits.ts";
import {
  connectionString,
  countLayoutVoters,
  describeEnsembleSize,
  planLayout,
  withBasePort,
} from "../../../../../cli/lib/local_ensemble/layout.ts";
import { writeEnsemble } from "../../../../../cli/lib/local_ensemble/ensemble_directory.ts";
import { readLayout } from "../../../../../cli/lib/local_ensemble/read_layout.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";
import { listServerPorts } from "../../../../../cli/ensemble/ports.ts";

describe("planLayout()", () => {
  test("numbers voters from 1, observers after them, and spreads ports by hundreds", () => {
    const layout = planLayout({ voters: 2, observers: 1, basePort: 2181 });
    expect(layout.servers).toEqual([
      { id: 1, role: "participant", clientPort: 2181, quorumPort: 2281, electionPort: 2381 },
      { id: 2, role: "participant", clientPort: 2182, quorumPort: 2282, electionPort: 2382 },
      { id: 3, role: "observer", clientPort: 2183, quorumPort: 2283, electionPort: 2383 },
    ]);
    expect(countLayoutVoters(layout)).toBe(2);
    expect(connectionString(layout)).toBe("127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183");
    expect(describeEnsembleSize(layout)).toBe("2 servers and 1 observer");
  });

  test("gives each port once, and none above 65535, even to the largest ensemble", () => {
    const layout = planLayout({ voters: 50, observers: 50, basePort: basePortMax });
    const ports = listServerPorts(layout).map(({ port }) => port);
    expect(new Set(ports).size).toBe(300);
    expect(Math.max(...ports)).toBe(65_535);
    const directory = makeTempDir();
    writeEnsemble(directory, layout, []);
    expect(readLayout(directory)).toEqual(layout);
  });
});

test("withBasePort() keeps the servers and moves their ports", () => {
  const layout = planLayout({ voters: 1, observers: 1, basePort: 2181 });
  expect(withBasePort(layout, 3000)).toEqual(planLayout({ voters: 1, observers: 1, basePort: 3000 }));
});
