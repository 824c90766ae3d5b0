import { describe, expect, test } from "bun:test";
import { buildReadWriteMix, parseMix } from "../../../../cli/bench/load/operations.ts";
import {
  createCountParser,
  createListParser,
  parseFaultFlag,
  parseGoalFlag,
  parsePercentFlag,
  parseSizeRange,
  parseVaryFlag,
} from "../../../../cli/bench/flags.ts";
import { createWholeNumberParser, parseDurationFlag } from "../../../../cli/lib/kit/command_line/flags.ts";
import { type BenchFlags, defineFlags } from "../../../../cli/bench/options.ts";
import { defineBenchCommand } from "../../../../cli/bench/command.ts";
import { planRound, readQuestion } from "../../../../cli/bench/question.ts";
import { run } from "../_run.ts";
import { getValue } from "../../../../cli/lib/kit/command_line/flag_rows.ts";

const listRemarks = (words: string) =>
  readQuestion(defineFlags().parse(words.split(" "), { from: "user" }).opts()).remarks;

describe("--mix", () => {
  test("reads operations with and without weights, in the order of the report", () => {
    expect(parseMix("set=1, get=10,sync")).toEqual([
      { operation: "get", weight: 10 },
      { operation: "set", weight: 1 },
      { operation: "sync", weight: 1 },
    ]);
  });

  test("says what is wrong with anything else", () => {
    expect(parseMix("get=10,put=1")).toStartWith('"put" is not one of get, exists');
    expect(parseMix("get=x")).toContain('The weight of get must be a number, not "x"');
    expect(parseMix("get,get")).toBe("get is named twice.");
    expect(parseMix("get=0")).toBe("No operation has a weight above 0.");
    expect(parseMix("get,watch")).toBe("watch cannot be mixed with other operations.");
  });

  test("--read-ratio leaves out operations with a share of 0", () => {
    expect(buildReadWriteMix(1)).toEqual([{ operation: "get", weight: 1 }]);
    expect(buildReadWriteMix(0.75)).toEqual([
      { operation: "get", weight: 0.75 },
      { operation: "set", weight: 0.25 },
    ]);
  });
});

describe("values of flags", () => {
  test("durations have a unit, or are seconds", () => {
    expect(["500ms", "10s", "1.5", "2m", "1h"].map(parseDurationFlag)).toEqual([
      500,
      10_000,
      1500,
      120_000,
      3_600_000,
    ]);
    expect(["1min", "30sec", "2 minutes", "1hr"].map(parseDurationFlag)).toEqual([
      60_000,
      30_000,
      120_000,
      3_600_000,
    ]);
    for (const bad of ["", "x", "-1s", "25h", "1d", "1mo", "1 "]) {
      expect(() => parseDurationFlag(bad)).toThrow();
    }
  });

  test("sizes are fixed or a range, in bytes or by 1024", () => {
    expect(parseSizeRange("100")).toEqual({ min: 100, max: 100 });
    expect(parseSizeRange("0-4k")).toEqual({ min: 0, max: 4096 });
    expect(["1KB", "1KiB", "0.5kb", "100B"].map((text) => parseSizeRange(text).max)).toEqual([
      1024,
      1024,
      512,
      100,
    ]);
    for (const bad of ["1.5", "", "4k-1", "1-2-3", "99000000", "61m"]) {
      expect(() => parseSizeRange(bad)).toThrow();
    }
  });

  test("a list has counts, in which k is 1000", () => {
    expect(createListParser(createCountParser(2e6))("1, 10,1k,2.5K,2m")).toEqual([1, 10, 1000, 2500, 2e6]);
    for (const bad of ["", "1,", "1,000", "1.5", "3m", "-1"]) {
      expect(() => createListParser(createCountParser(2e6))(bad)).toThrow();
    }
  });

  test("a list refuses a part with a leading zero, and gets a remark if it looks like one number", () => {
    expect(() => createListParser(createCountParser(1e6))("4,070")).toThrow(
      "Write a single number without commas",
    );
    expect(() => parseVaryFlag("snapCount=100,000")).toThrow("Write a single number without commas");
    const remarksOn = (text: string) =>
      readQuestion({ rate: createListParser(createCountParser(1e6))(text) }).remarks;
    expect(remarksOn("4,500")).toEqual(["--rate 4,500 is a list of 4 and 500. For one value, write 4500."]);
    expect(["4500", "1,10,100", "500,1k", "1000,200"].flatMap(remarksOn)).toEqual([]);
  });

  test.each([
    "--connections 10,100,500",
    "--connections 10,100",
    "--connections 128,256",
    "--in-flight 16,128",
    "--rate 100,500",
    "--keys 1,100,500",
    "--value-size 128,256,512",
    "--servers 1 --fsync-delay 0,100ms",
    "--mix watch --in-flight 1 --value-size 1k",
  ])("%s gets no remark", (words) => {
    expect(listRemarks(words)).toEqual([]);
  });

  test.each([
    ["--value-size 65,536", "For one value, write 65536."],
    ["--servers 1 --vary jute.maxbuffer=4,194,304", "For one value, write 4194304."],
    ["--mix watch --in-flight 1,8", "--in-flight has no effect on --mix watch."],
    ["--mix create,sync --keys 5", "--keys has no effect on --mix create,sync."],
    ["--mix watch --distribution zipf", "--distribution has no effect"],
    ["--mix lock --depth 2", "--depth has no effect"],
    ["--mix connect --value-size 1k", "--value-size has no effect"],
  ])("%s gets a remark", (words, remark) => {
    expect(listRemarks(words)).toEqual([expect.stringContaining(remark)]);
  });

  test("goals and percentages need their units", () => {
    expect(parsePercentFlag("2.5%")).toBe(0.025);
    for (const bad of ["10", "0.1", "100%"]) expect(() => parsePercentFlag(bad)).toThrow();
    for (const bad of ["", "p99", "p99<5", "p99>5ms", "p99<0ms", "put:p99<5ms", "p99<5ms,"]) {
      expect(() => parseGoalFlag(bad)).toThrow();
    }
  });

  test("faults are sorted by their time, and a command may contain anything", () => {
    expect(parseFaultFlag("run:ssh root@a 'kill 1+2'@1s", parseFaultFlag("pause:leader@3s+500ms")))
      .toMatchObject([
        { action: "run", subject: "ssh root@a 'kill 1+2'", atMs: 1000 },
        { action: "pause", subject: "leader", atMs: 3000, lengthMs: 500 },
      ]);
    expect(parseFaultFlag("slow=300ms:2@2s+1s", parseFaultFlag("slow:leader@1s"))).toMatchObject([
      { action: "slow", subject: "leader", delayMs: undefined },
      { action: "slow", subject: "2", delayMs: 300, lengthMs: 1000 },
    ]);
    for (
      const bad of [
        "slow=0:1@1s",
        "slow=x:1@1s",
        "cut=1s:1@1s",
        "kill:leader",
        "kill:boss@1s",
        "burn:1@1s",
        "run:@1s",
        "run:true@1s+1s",
        "cut:1@soon",
      ]
    ) {
      expect(() => parseFaultFlag(bad)).toThrow();
    }
  });

  test("whole numbers stay in their range", () => {
    expect(createWholeNumberParser(1, 5)("5")).toBe(5);
    for (const bad of ["0", "6", "1.5", "-1", ""]) expect(() => createWholeNumberParser(1, 5)(bad)).toThrow();
  });
});

describe("the rounds of a list", () => {
  const plan = (flags: BenchFlags) => {
    const { variants: [{ load }], rounds } = readQuestion({ connections: [1, 2], ...flags });
    return Array.from({ length: rounds.count }, (_, at) => planRound(load, rounds, at + 1));
  };

  test("share the duration or the number of requests, and the warm-up comes once", () => {
    expect(plan({}).map(({ durationMs }) => durationMs)).toEqual(new Array(10).fill(1000));
    expect(plan({ duration: 1000 }).map(({ warmUpMs, durationMs }) => [warmUpMs, durationMs]))
      .toEqual([[1000, 333], [333, 333], [333, 334]]);
    expect(plan({ duration: 3000 }).map(({ durationMs }) => durationMs / 200)).toEqual([2, 2, 2, 2, 2, 2, 3]);
    expect(plan({ ops: 101 }).map(({ ops }) => ops)).toEqual([20, 20, 20, 20, 21]);
  });

  test("are fewer if the load is slow, and keep the duration with --rounds or a fault", () => {
    expect(plan({ rate: [2] })).toHaveLength(2);
    expect(plan({ rounds: 2 }).map(({ durationMs }) => durationMs)).toEqual([10_000, 10_000]);
    expect(plan({ fault: parseFaultFlag("kill:leader@3s") }).map(({ durationMs }) => durationMs)).toEqual([
      10_000,
    ]);
  });
});

describe("zoon bench", () => {
  const bench = (...words: string[]) => run([defineBenchCommand()], ["bench", ...words]);

  test("refuses flags that contradict each other with exit code 2", async () => {
    for (
      const words of [
        ["--mix", "get", "--read-ratio", "0.5"],
        ["--ops", "10", "--duration", "1s"],
        ["--json", "--csv"],
        ["--mix", "connect", "--rate", "10"],
        ["--workers", "9", "--connections", "8"],
        ["--duration", "0"],
        ["--connections", "1,2", "--keys", "1,2"],
        ["--connections", "1,2", "--against", "127.0.0.1:1"],
        ["--vary", "forceSync=yes,no"],
        ["--vary", "forceSync=yes"],
        ["--observers", "0,2"],
        ["--mix", "lock", "--workers", "2"],
        ["--mix", "lock", "--in-flight", "2"],
        ["--goal", "create:p99<5ms"],
        ["--fail-if-slower", "10%"],
        ["--fault", "kill:leader@3s", "--duration", "3s"],
        ["--fault", "kill:leader@3s", "--goal", "max<1s"],
        ["--html", "/no/such/directory/page.html"],
        ["--json", "--markdown"],
        ["--kill-leader", "--ops", "10"],
        ["--kill-leader", "--against", "127.0.0.1:1"],
        ["check", "--load", "xxl"],
        ["-s", "a:b:c"],
        ["fast"],
      ]
    ) {
      expect([words, (await bench(...words, ...(words[0] === "-s" ? [] : ["-s", "127.0.0.1:1"]))).exitCode])
        .toEqual(
          [words, 2],
        );
    }
  });

  test.each([
    ["zk1:2181 --mix get", "zoon bench -s zk1:2181 --mix get"],
    ["check zk1", "zoon bench check -s zk1"],
    ["-s a:1 b:1", "zoon bench -s a:1 --against b:1"],
    ["--json out.json --rate 5", "zoon bench --json --rate 5 > out.json"],
    ["--csv=out.csv", "zoon bench --csv > out.csv"],
    ["compare a.json b.json --markdown out.md", "zoon bench compare a.json b.json --markdown > out.md"],
    ["--against before.json", "zoon bench compare before.json after.json"],
    ["a.json b.json", "zoon bench compare a.json b.json"],
    ["write", "zoon bench --mix set"],
    ["3", "zoon bench --servers 3"],
    ["10s", "zoon bench --duration 10s"],
    ["--rounds 3 3 Read=4,write=1", "zoon bench --rounds 3 --servers 3 --mix get=4,set=1"],
    ["-s a:1 3", "zoon bench -s a:1 --connections 3"],
    ["10000", "zoon bench --ops 10000"],
    ["2181", "zoon bench --server localhost:2181"],
    ["check write", 'check does not take "write"'],
    ["compar", "its commands are check, compare"],
  ])("answers the guess %s with what works", async (words, hint) => {
    const { err, exitCode } = await bench(...words.split(" "));
    expect(err).toContain(hint);
    expect(exitCode).toBe(2);
  });

  test.each(["--vary peerType=participant,observer", "--set peerType=observer"])(
    "refuses %s, and names --observers",
    async (flags) => {
      const { err, exitCode } = await bench("--servers", "3", ...flags.split(" "));
      expect([exitCode, err]).toEqual([2, expect.stringContaining("--observers")]);
    },
  );

  test.each(["--ops 1k,2k", "--workers 1,2", "--duration 1s,2s", "--distribution uniform,zipf"])(
    "refuses %s, and names the flags that take a list",
    async (words) => {
      const { err, exitCode } = await bench(...words.split(" "));
      expect([exitCode, err]).toEqual([
        2,
        expect.stringMatching(/takes one value. Only --servers, .* take a list/),
      ]);
    },
  );

  test("names the flags that take a list in its help, and no others", () => {
    const { options } = defineFlags();
    const lists = options.filter((each) => getValue(each)?.isList && each.long !== "--vary").map(({ long }) =>
      long
    );
    const named = options.filter(({ long, helpGroupHeading }) => helpGroupHeading?.includes(long!));
    expect(named.map(({ long }) => long)).toEqual(lists);
    for (const option of named) {
      expect(option.parseArg!<unknown>(option.long!.endsWith("-delay") ? "0,1ms" : "1,2", undefined))
        .toHaveLength(2);
    }
  });

  test.each(["--servers 1", "check --servers 1", "--servers 1 --vary client.portUnification=true,false"])(
    "refuses TLS with %s, and says how to measure it",
    async (words) => {
      const { err, exitCode } = await bench(...words.split(" "), "--tls");
      expect([exitCode, err]).toEqual([2, expect.stringContaining("zoon ensemble 1 --tls")]);
    },
  );

  test("has the operations and examples in its help, and hides its workers", async () => {
    const { out } = await bench("--help");
    for (const word of ["get=10,set=1", "herd-lock", "Examples:"]) expect(out).toContain(word);
    expect(out).not.toContain("  worker");
  });
});
