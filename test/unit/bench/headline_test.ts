import { expect, test } from "bun:test";
import { formatHeadline } from "../../../bench/headline.ts";

/** Two runs, as in docs/performance.md. No ratio is the quotient of the figures beside it. */
const page = `
2027-01-03: 4 cores (Intel(R) Xeon(R) Processor @ 2.00GHz), 8 GiB.
Zoon 1.2.3 on Bun 1.4.5; Apache ZooKeeper 3.9.7 on Java 17.0.15.

| get, 48 clients, pipelined | 370,000 | 37,000 | 11× (7.7 to 13) | - | - | - |
| set, 48 clients, pipelined | 48,000 | 16,000 | 3.2× (2.3 to 4.4) | 64,000 | 18,000 | 3.5× (2.6 to 3.9) |
| set, 48 clients | 16,000 | 7,500 | 2.3× (1.9 to 2.4) | 9,500 | 7,000 | 1.5× (1.3 to 1.6) |
| set, 1 client | 1,200 | 1,200 | tie (0.92 to 1.1) | 320 | 320 | 1.1× |
| a write at a follower, ms | 2.6 | 5.1 | 0.50× (0.48 to 0.52) | 31 | 62 | 0.51× |
| from a set to a watcher's read, p99, ms | 12 | 95 | 0.13× (0.11 to 0.15) |
| three servers: start to ready, ms | 280 | 2,200 | 0.14× (0.12 to 0.15) |
| shell: one get, ms | 52 | 630 | 0.080× (0.078 to 0.10) |
| memory with 1,000,000 znodes of 100 bytes, MB | 270 | 1,100 | 0.24× |
| leader killed to the next acknowledged write, median, ms | 37 | 680 | 0.050× (0.044 to 0.091) |

2027-01-04: 8 cores (Other), 8 GiB.
Zoon 4.5.6 on Bun 1.4.5; Apache ZooKeeper 3.10.0 on Java 17.0.15.

| set, 48 clients | 1,000 | 2,000 | 0.60× |
`;

test("the table has the figures and the ratios of the first run, without their ranges", () => {
  expect(formatHeadline(page).split("\n").filter((line) => line.startsWith("|"))).toEqual([
    "|  | Zoon | Apache 3.9 | ratio |",
    "| --- | ---: | ---: | ---: |",
    "| reads per second, 48 pipelined clients | 370,000 | 37,000 | 11× more |",
    "| writes per second, 48 pipelined clients | 48,000 | 16,000 | 3.2× more |",
    "| writes per second, 48 clients | 16,000 | 7,500 | 2.3× more |",
    "| writes per second, 48 clients, slow disk | 9,500 | 7,000 | 1.5× more |",
    "| writes per second, 1 client | 1,200 | 1,200 | tie |",
    "| time of a write at a follower, servers 2 ms apart | 2.6 ms | 5.1 ms | 2.0× faster |",
    "| time from a write until a watcher has read it, p99, 2,000 clients | 12 ms | 95 ms | 7.7× faster |",
    "| memory of a server with a million znodes | 270 MB | 1,100 MB | 4.2× less |",
    "| time to start three servers | 280 ms | 2,200 ms | 7.1× faster |",
    "| time without writes after `kill -9` of the leader | 37 ms | 680 ms | 20× faster |",
    "| time to run one `get` with `zoon shell` or `zkCli.sh` | 52 ms | 630 ms | 13× faster |",
  ]);
});

test.each([
  ["11× (7.7 to 13)", "0.50× (0.40 to 0.60)", "37,000 | 2.0× fewer |"],
  ["0.24×", "1.2×", "1,100 MB | 1.2× more |"],
  ["0.14× (0.12 to 0.15)", "1,200× (1,100 to 1,300)", "2,200 ms | 1,200× slower |"],
])("a loss reads as one: %s becomes %s", (win, loss, cells) => {
  expect(formatHeadline(page.replace(win, loss))).toContain(cells);
});

test("the caption explains a tie only if the table has one", () => {
  expect(formatHeadline(page)).toContain("A _tie_ means");
  expect(formatHeadline(page.replace("tie (0.92 to 1.1)", "1.2× (1.1 to 1.3)"))).not.toContain("_tie_");
});

test("the caption names the version and the machine of the first run", () => {
  expect(formatHeadline(page)).toContain("Zoon 1.2.3 on 4 cores (Intel Xeon @ 2.00GHz).");
});

test("a figure that docs/performance.md lacks is an error", () => {
  expect(() => formatHeadline("| measure | Zoon | Apache |")).toThrow("has no row");
});
