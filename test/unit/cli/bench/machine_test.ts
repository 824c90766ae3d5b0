/** What the bench measures and reports if it may use only a part of a machine. Files imitate the machine. */
import { describe, expect, spyOn, test } from "bun:test";
import { writeFileSync } from "node:fs";
import * as os from "node:os";
import { findLocalProcesses, watchCpu } from "../../../../cli/bench/machine.ts";
import { readQuestion } from "../../../../cli/bench/question.ts";
import { formatText, toJsonReport } from "../../../../cli/bench/report/formats.ts";
import * as systemFile from "../../../../src/io/process/system_file.ts";
import { startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { runInVirtualTime } from "./_modelled_run.ts";
import { outcomeOf, roundOf, runOf } from "./_outcome.ts";

interface Machine {
  /** The cores of the bench (default: all 16), and those of the server (default: the same). */
  readonly allowed?: string;
  readonly ofServer?: string;
  /** The cores that are never idle. */
  readonly busy?: readonly number[];
  /** The number of cores that /proc/stat lists (default: 16). */
  readonly listed?: number;
  /** The generator's share of a core (default: 0.3). */
  readonly cpuShare?: number;
  /** Further files, before (0) and after (1) the run. */
  readonly files?: (second: number) => Record<string, string>;
}

const serverPid = 7;

/** One second of sets that take two fsyncs each, and 0.7 cores of the server. */
function measure({ allowed = "0-15", ofServer = allowed, busy = [], listed = 16, ...more }: Machine) {
  let second = 0;
  const formatCore = (_: unknown, at: number) =>
    `cpu${at} 1 2 3 ${busy.includes(at) ? 0 : 100 * second} 0 0\n`;
  const listFiles = (): Record<string, string> => ({
    "/proc/stat": `cpu  1 2 3 ${100 * second * (listed - busy.length)} 0 0\n` +
      Array.from({ length: listed }, formatCore).join(""),
    [`/proc/${process.pid}/status`]: `Cpus_allowed_list:\t${allowed}\n`,
    [`/proc/${serverPid}/status`]: `Cpus_allowed_list:\t${ofServer}\n`,
    [`/proc/${serverPid}/stat`]: `7 (zoon) S${" 0".repeat(10)} ${70 * second} 0`,
    ...more.files?.(second),
  });
  const core = os.cpus()[0];
  using _cpus = spyOn(os, "cpus").mockReturnValue(Array(listed).fill(core));
  using _read = spyOn(systemFile, "readSystemFile").mockImplementation((path) => listFiles()[path] ?? "");
  using _now = spyOn(performance, "now").mockImplementation(() => 1000 * second);
  const use = watchCpu([serverPid]);
  second = 1;
  const outcome = outcomeOf({ sets: 100, ms: 40 }, { ends: [{ cpuShare: more.cpuShare ?? 0.3 }] });
  outcome.cpu = use();
  const { report, presentation } = runOf(readQuestion({}), [[roundOf(outcome, { fsyncMs: 20 })]]);
  return { report, cpu: report.results[0].cpu, text: formatText(presentation), ...presentation };
}

test("a server's main thread is measured apart from its other threads", () => {
  const path = `/proc/${serverPid}/task/${serverPid}/stat`;
  const files = (second: number) => ({
    [path]: `7 (zoon) S${" 0".repeat(10)} ${30 * second} ${10 * second}`,
  });
  expect(measure({ files }).cpu).toMatchObject({ servers: 0.7, mainThread: 0.4 });
});

describe("the cores of a run", () => {
  test("are all cores of a machine without limits", () => {
    const { text, bottleneck } = measure({ busy: [0] });
    expect(text).toMatch(/^machine +16 cores \(/m);
    expect(bottleneck).toStartWith("The disk limited the sets");
  });

  test("limit it if they are full, however idle the others are", () => {
    const { text, bottleneck } = measure({ allowed: "3", busy: [3] });
    expect(text).toMatch(/^machine +1 of 16 cores \(/m);
    expect(bottleneck).toStartWith(
      "Shared cores limited the run: the servers and the bench saturated the 1 core that the run may use.",
    );
  });

  test("do not include the work on other cores", () => {
    expect(measure({ allowed: "0-1,4,10-11", busy: [2, 3, 4, 5, 6, 7, 8, 9, 12, 13, 14, 15] }).cpu)
      .toMatchObject({ cores: 5, others: 0, saturated: false });
  });

  test("are named if other work fills them", () => {
    expect(measure({ allowed: "2-3", busy: [2, 3] }).text)
      .toContain("other work took 1.0 of the 2 cores that the run may use");
  });

  test("include those of servers that are pinned to other cores", () => {
    expect(measure({ allowed: "0", ofServer: "4-7", busy: [0] }).cpu)
      .toMatchObject({ cores: 5, saturated: false });
  });

  test.each([["offline cores", "0-63"], ["LXC, which numbers them from 0", "1,5"]])(
    "are all that /proc/stat lists with %s",
    (_, allowed) =>
      expect(measure({ allowed, listed: 2, busy: [0] }).cpu).toMatchObject({ cores: 2, others: 0 }),
  );

  test("decide whether more workers can help", () => {
    expect(measure({ allowed: "0-1", cpuShare: 0.95 }).bottleneck).toEndWith("Try more --workers.");
    expect(measure({ allowed: "0", cpuShare: 0.95 }).bottleneck).toEndWith("Give the bench more cores.");
  });
});

describe("a CPU quota", () => {
  const formatStat = (second: number, throttled: number) =>
    `nr_periods ${900 + 100 * second}\nnr_throttled ${800 + throttled * second}\n`;
  const version2 = (throttled: number) => (second: number) => ({
    "/proc/self/cgroup": "0::/\n",
    "/sys/fs/cgroup/cpu.max": "150000 100000\n",
    "/sys/fs/cgroup/cpu.stat": formatStat(second, throttled),
  });

  test.each<[string, Machine["files"]]>([
    ["of cgroup v2", version2(60)],
    ["of cgroup v1", (second) => ({
      "/proc/self/cgroup": "5:cpuset:/a\n4:cpu,cpuacct:/docker/7\n0::/\n",
      "/sys/fs/cgroup/cpu/cpu.cfs_quota_us": "75000\n",
      "/sys/fs/cgroup/cpu/cpu.cfs_period_us": "50000\n",
      "/sys/fs/cgroup/cpu/cpu.stat": formatStat(second, 60),
    })],
    ["of a parent group", (second) => ({
      "/proc/self/cgroup": "0::/pod/job\n",
      "/sys/fs/cgroup/pod/cpu.max": "150000 100000\n",
      "/sys/fs/cgroup/pod/cpu.stat": formatStat(second, 60),
      "/sys/fs/cgroup/pod/job/cpu.max": "400000 100000\n",
      "/sys/fs/cgroup/pod/job/cpu.stat": formatStat(second, 0),
    })],
  ])("%s limits a run that it throttles", (_, files) => {
    const { text, bottleneck } = measure({ files, cpuShare: 0.95 });
    expect(text).toMatch(/^machine +16 cores \(.*\), CPU quota of 1\.5 cores, /m);
    expect(bottleneck).toStartWith(
      "The CPU quota limited the run: it allows 1.5 cores, and throttled the run in 60 % of its periods.",
    );
  });

  test("that throttled only before the run is just named", () => {
    const { text, bottleneck } = measure({ files: version2(0) });
    expect(text).toContain("CPU quota of 1.5 cores");
    expect(text).not.toContain("throttled");
    expect(bottleneck).toStartWith("The disk limited the sets");
  });

  test("that throttles rarely gets a remark, and does not hide the limit", () => {
    const { remarks, bottleneck } = measure({ files: version2(2) });
    expect(remarks).toEqual([expect.stringContaining("throttled the run in 2 % of its periods")]);
    expect(bottleneck).toStartWith("The disk limited the sets");
  });

  test.each([
    { "/proc/self/cgroup": "0::/\n", "/sys/fs/cgroup/cpu.max": "max 100000\n" },
    {
      "/proc/self/cgroup": "1:cpu:/\n",
      "/sys/fs/cgroup/cpu/cpu.cfs_quota_us": "-1\n",
      "/sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
    },
  ] as Record<string, string>[])("is not named if there is none", (files) => {
    expect(measure({ files: () => files }).text).not.toContain("quota");
  });

  test.each<[string, Machine, boolean]>([
    ["fewer cores", { allowed: "0" }, true],
    ["a quota", { files: version2(60) }, true],
    ["no limit", {}, false],
  ])(
    "compare says if a run with %s had another machine than an earlier release's",
    async (_, own, differs) => {
      const report = toJsonReport(measure({}).report);
      const machine = { ...report.machine, usableCores: undefined, quotaCores: undefined };
      const [before, after] = [makeTempPath(), makeTempPath()];
      writeFileSync(before, JSON.stringify({ ...report, machine }));
      writeFileSync(after, JSON.stringify(toJsonReport(measure(own).report)));
      const { out } = await runInVirtualTime(`compare ${before} ${after}`);
      expect(out).toMatch(/^machine A +16 cores \(/m);
      expect(out.includes("measured on different machines")).toBe(differs);
    },
  );
});

describe.skipIf(process.platform !== "linux")("the process behind a port", () => {
  /** Starts a process that holds a file open, and listens. */
  async function listen(file: string, { host = "127.0.0.1", port = 0, name = "program" } = {}) {
    const script = `const fs = require("node:fs");
      fs.writeFileSync("/proc/self/comm", "${name}");
      fs.mkdirSync("version-2");
      fs.openSync("${file}", "w");
      console.log(String(Bun.listen({ hostname: "${host}", port: ${port}, socket: { data() {} } }).port));`;
    const run = startProcess([process.execPath, "-e", script, "server", "zookeeper"], { cwd: makeTempDir() });
    return Object.assign(run, { host, port: Number((await run.line(/\d+/))[0]) });
  }

  test.each([
    ["Apache", "zookeeper-3.9.3.jar", "java"],
    ["a program that embeds a server", "version-2/log.1a", "java"],
    ["Keeper", "output", "clickhouse-keep"],
  ])("is a server if it is %s", async (_, file, name) => {
    await using server = await listen(file, { name });
    expect(await findLocalProcesses([server])).toEqual([server.pid]);
    expect(await findLocalProcesses([{ host: "0.0.0.0", port: server.port }])).toEqual([server.pid]);
  });

  test.each(["kubectl", "java"])("is not known if %s forwards the port", async (name) => {
    await using forwarder = await listen("zookeeper.log", { name });
    expect(await findLocalProcesses([forwarder])).toBeNull();
  });

  test("is the one at the given address", async () => {
    await using server = await listen("zookeeper.jar");
    await using forwarder = await listen("output", { host: "127.0.0.2", port: server.port });
    expect(await findLocalProcesses([server])).toEqual([server.pid]);
    expect(await findLocalProcesses([forwarder])).toBeNull();
  });
});
