import { describe, expect, test } from "bun:test";
import { CliError } from "../../../../../cli/lib/kit/errors.ts";
import { readWorkers } from "../../../../../cli/lib/server_start/workers.ts";
import { load } from "../../../../kit/config/load_config.ts";

const flags = { logLevel: "info", logFormat: "text" } as const;
const alone = load({ cfg: "dataDir=/d\nclientPort=2181" }).config;

function refusal(workers: string, config = alone, platform = "linux"): string {
  try {
    readWorkers({ ...flags, workers }, config, platform);
  } catch (error) {
    if (error instanceof CliError) return error.message;
    throw error;
  }
  throw new Error("it was taken");
}

describe("--workers", () => {
  test("includes the main process", () => {
    expect(readWorkers(flags, alone, "linux")).toBeUndefined();
    expect(readWorkers({ ...flags, workers: "1" }, alone, "darwin")).toBeUndefined();
    expect(readWorkers({ ...flags, workers: "4" }, alone, "linux")).toMatchObject({ count: 3 });
  });

  test.each(["two", "0", "65", "-1", "1.5"])("is no number of processes: %s", (workers) => {
    expect(refusal(workers)).toBe(`--workers ${workers} must be a whole number from 1 to 64`);
  });

  test("is refused on systems that do not spread clients over processes", () => {
    expect(refusal("2", alone, "darwin")).toContain("needs Linux");
    expect(refusal("2", alone, "win32")).toContain("win32 does not");
  });

  test("is refused with settings that work in one process only", () => {
    const servers = "initLimit=5\nsyncLimit=2\nserver.1=h:1:2\nserver.2=h:3:4\nserver.3=h:5:6";
    const { config } = load({
      cfg: `dataDir=/d\nclientPort=2181\nlocalSessionsEnabled=true\n${servers}`,
      serverId: 1,
    });
    expect(refusal("2", config)).toContain("localSessionsEnabled=true");
    expect(refusal("2", load({ cfg: "dataDir=/d" }).config)).toContain("needs a client port");
    const tls = "secureClientPort=2281\nssl.keyStore.location=/k\nssl.trustStore.location=/t";
    expect(
      readWorkers({ ...flags, workers: "2" }, load({ cfg: `dataDir=/d\n${tls}` }).config, "linux")?.count,
    ).toBe(1);
  });
});
