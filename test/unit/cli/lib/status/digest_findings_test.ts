import { expect, test } from "bun:test";
import { findDigestMismatches } from "../../../../../cli/lib/status/digest_findings.ts";
import { addCountTrend, watchMismatchCounts } from "../../../../../cli/lib/status/mismatch_count.ts";
import { readReplies, type ServerEvidence } from "../../../../../cli/lib/status/server_evidence.ts";
import { slowTest } from "../../../../kit/runner/quick_run.ts";

/** @param replies `MISMATCHES/WRITES` of each reply to `mntr`. The zxid advances with each. */
function watch(replies: string, mode = "follower", hash = ""): ServerEvidence {
  return replies.split(" ").map((reply, zxid) => {
    const [count, writes] = reply.split("/");
    return readReplies(mode, {
      srvr: `Mode: ${mode}\nZxid: 0x${zxid}\n`,
      mntr: `zk_server_state\t${mode}\nzk_digest_mismatches_count\t${count}\n` +
        `zk_cnt_app_write_per_namespace\t${writes}\n`,
      hash,
    });
  }).reduce(addCountTrend);
}

function judge(...servers: ServerEvidence[]): string {
  return findDigestMismatches(servers)
    .map(({ severity, advice }) => advice.startsWith("writes will decide") ? `open ${severity}` : severity)
    .join();
}

const ended = "3/1 3/1 3/2 3/2";

test.each([
  ["stands still during a write", ended, "note"],
  ["stands still while all writes fail", "3/1 3/1 3/1 3/1", "open error"],
  ["grows with the writes", "3/1 4/2 4/2 4/2", "error"],
  ["shows a write one reply late", "3/1 3/1 3/2 4/2", "error"],
  ["shows a write one reply early", "3/1 3/2 3/2 3/2", "open error"],
  ["grows again", `${ended} 4/3`, "error"],
  ["is the same after a restart", `${ended} 3/0`, "open error"],
])("a count that %s (%s): %s", (_, replies, expected) => {
  expect(judge(watch(replies))).toBe(expected);
});

test("writes do not end the mismatch of a standalone server", () => {
  expect(judge(watch(ended, "standalone"))).toBe("error");
});

test.each([
  ["80: 1\n100: 2", "note"],
  ["80: 9\n100: 2", "note"],
  ["80: 1\n100: 9", "error"],
  ["80: 0\n100: 0", "error"],
])("a count that stood still, under a leader with the hashes %j: %s", (hash, expected) => {
  expect(judge(watch("0/0", "leader", hash), watch(ended, "follower", "80: 1\n100: 2"))).toBe(expected);
});

test("the hashes of Apache with digest.enabled=false differ from none", () => {
  expect(judge(watch("0/0", "leader", "80: 1"), watch("0/0", "follower", "80: 0"))).toBe("");
});

test.each([
  ["nobody else", [], "error"],
  ["a follower that refuses mntr", [{ ...watch("0/0"), figures: undefined }], "error"],
  ["a follower without digests", [watch("0/0", "follower", "80: 0")], "error"],
  ["a follower", [watch("0/0")], "note"],
  ["an observer", [watch("0/0", "observer")], "note"],
])("the count of a leader ends only if a learner checks its digests: %s", (_, others, severity) => {
  const leader = watch(ended, "leader");
  const all = [leader, ...others];
  for (const [finding] of [findDigestMismatches(all), findDigestMismatches([leader], all)]) {
    expect(finding.severity as string).toBe(severity);
    expect(finding.advice.includes("name all members")).toBe(severity === "error");
  }
});

test("the note on a Zoon leader that was asked alone advises naming all members", () => {
  const mntr = "zk_digest_mismatches_count\t3\nzk_digest_differs\t0\n";
  expect(findDigestMismatches([readReplies("zk1", { srvr: "Mode: leader\nZxid: 0x1\n", mntr })]))
    .toMatchObject([{ severity: "note", advice: expect.stringContaining("name all members") }]);
});

slowTest("a follower's first mismatch is seen if it comes while the leader's count is watched", async () => {
  using stack = new DisposableStack();
  let writes = 0;
  const addresses = ["leader", "follower"].map((mode) => {
    const data = (socket: Bun.Socket, word: Buffer) => {
      const srvr = `Mode: ${mode}\nZxid: 0x1\n`;
      const mntr = `zk_digest_mismatches_count\t3\nzk_cnt_app_write_per_namespace\t${++writes}\n`;
      socket.end({ srvr, mntr }[String(word).trim()] ?? "");
    };
    const { port } = stack.use(Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data } }));
    return { host: "127.0.0.1", port };
  });
  const servers = await watchMismatchCounts(addresses, [watch("3/0", "leader"), watch("0/0")], 60_000);
  expect(findDigestMismatches(servers)).toMatchObject([{ severity: "error", where: "follower" }]);
});
