import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { runZoon } from "../../../kit/processes/zoon.ts";

const short = "--servers 1 --ops 20 --warmup 0 --connections 1 --keys 1";
const secrets = "--set ssl.keyStore.password=hunter1 --vary ssl.trustStore.password=hunter2,hunter3";

test.each(["", "--json --ticks", "--markdown", "--csv"])(
  "the report with %j and its page mask the secrets of --set and --vary",
  async (format) => {
    const file = makeTempPath();
    const words = `bench ${short} ${secrets} ${format}`.trim().split(" ");
    const { code, out, err } = await runZoon([...words, "--html", file]);
    expect(code, out + err).toBe(0);
    const page = readFileSync(file, "utf8");
    expect(out + err + page).not.toContain("hunter");
    // Markdown escapes the stars.
    expect(out.replaceAll("\\", "")).toContain("***");
    expect(page).toContain("ssl.keyStore.password=***");
  },
);
