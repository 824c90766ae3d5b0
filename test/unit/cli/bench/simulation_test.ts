/** The rates of right and wrong verdicts that `docs/internals/bench.md` gives. */
import { expect, test } from "bun:test";
import { isSlowerBy, type Verdict } from "../../../../cli/bench/comparison.ts";
import { cold, type Scene, SimulatedRun, steady } from "./_simulated_runs.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";

type Way = "against" | "list" | "saved" | "short list";
type Noise = Omit<Scene, "servers">;

const isDifferent = ({ isDifferent }: Verdict) => isDifferent;

/** @returns In how many of 100 runs any verdict has a property. */
function countPercent(way: Way, scene: Scene, has = isDifferent, runs = 100): number {
  const verdicts = Array.from({ length: runs }, (_, at) => {
    const run = new SimulatedRun(scene, at + 1);
    return way === "short list" ? run.list(3, 2) : run[way]();
  });
  return 100 * verdicts.filter((some) => some.some(has)).length / runs;
}

const equal = (count: number) => new Array(count).fill(steady(1));

slowTest.each<Noise>([{}, { drift: 0.03 }, { drift: 0.1 }, { drift: 0.25 }, { scatter: 0.25 }])(
  "equal servers are called different in at most 5 of 100 runs, with the noise %j",
  (noise) => {
    // Two saved runs cannot see noise that lasts for a whole run.
    for (const way of ["against", "list", ...noise.scatter ? [] : ["saved"] as const] as const) {
      expect(countPercent(way, { servers: equal(2), ...noise })).toBeLessThanOrEqual(5);
    }
  },
);

slowTest.each<[number, Way]>([
  [2, "against"],
  [2, "list"],
  [3, "short list"],
  [5, "list"],
  [12, "short list"],
])(
  "also %d equal variants (%s), while other work comes and goes",
  (count, way) => {
    for (const noise of [{ drift: 0.03, hogTicks: 15 }, { drift: 0.1, hogTicks: 50 }]) {
      expect(countPercent(way, { servers: equal(count), ...noise })).toBeLessThanOrEqual(5);
    }
  },
);

slowTest("also if nine operations are judged apart", () => {
  const scene = { servers: equal(2), operations: 9, hasRate: true, scatter: 0.25 };
  expect(countPercent("list", scene, isDifferent, 200)).toBeLessThanOrEqual(5);
});

/** The order of the percentages below. */
const ways = ["against", "list", "saved"] as const;

slowTest.each<[Noise, number[]]>([
  [{ drift: 0.03 }, [100, 98, 99]],
  [{ drift: 0.1 }, [100, 98, 66]],
  [{ drift: 0.25 }, [94, 80, 13]],
  [{ scatter: 0.1 }, [99, 88]],
  [{ scatter: 0.25 }, [46, 21]],
])("with the noise %j a slowdown of a fifth is found in %j of 100 runs", (noise, percents) => {
  const scene = { servers: [steady(1), steady(0.8)], ...noise };
  const isFound = ({ isDifferent, slower }: Verdict) => isDifferent && slower > 0.1;
  expect(percents.map((_, at) => Math.floor(countPercent(ways[at], scene, isFound, 200)))).toEqual(percents);
});

slowTest.each([...ways])("a slowdown of a fifth does not pass a limit of a tenth (%s)", (way) => {
  const scene = { servers: [steady(1), steady(0.8)], drift: 0.1, slowerMax: 0.1 };
  expect(countPercent(way, scene, (verdict) => isSlowerBy(verdict, 0.1) === false)).toBeLessThanOrEqual(1);
});

slowTest.each<[Noise, number, number[]]>([
  [{ drift: 0.03 }, 20, [0, 0, 0]],
  [{ drift: 0.03 }, 40, [0, 0, 0]],
  [{ drift: 0.1 }, 20, [1, 0, 9]],
  [{ drift: 0.1 }, 40, [5, 0, 17]],
])(
  "with the noise %j a cold server with a time constant of %d s is called different in %j of 100 runs",
  (noise, constant, percents) => {
    const scene = { servers: [steady(1), cold(constant)], ...noise };
    expect(ways.map((way) => countPercent(way, scene))).toEqual(percents);
  },
);

test("a server that gets warm within the run is found as fast as the other", () => {
  const run = new SimulatedRun({ servers: [steady(1), cold(4)], drift: 0.01 }, 1);
  const [{ ratio, isDifferent }] = run.against();
  expect([Math.round(10 * ratio), isDifferent]).toEqual([10, false]);
  expect(run.rounds).toBeLessThan(12);
});
