import { expect, test } from "bun:test";
import { plain } from "../../../../../cli/lib/kit/text/style.ts";
import { readReplies } from "../../../../../cli/lib/status/server_evidence.ts";
import { formatStatus } from "../../../../../cli/lib/status/status_text.ts";
import { loginRemedy } from "../../../../../src/admin/handshake_text.ts";
import { formatFaultLines, srvr } from "../../../../../src/admin/words/stat.ts";
import { notServing } from "../../../../../src/admin/refusal_text.ts";
import { statusOf } from "../../../../kit/serving/status.ts";

const reason = "the certificate of CN=zk3 is not valid here: certificate has expired";
const ensemble = { peerState: "leading", quorumSize: 3, failedHandshakes: [{ address: "10.0.0.3", reason }] };
const leader = readReplies("zk1:2181", { srvr: srvr(statusOf({ mode: "leader", ensemble })) });
const cause = `TLS fails with 10.0.0.3: ${reason}`;

test("status names the certificate that keeps a member out, and does not blame the firewall", () => {
  const mntr =
    `${notServing}\nzk_waiting_cause\tmissing servers\nzk_waiting_reason\tit waits for servers 1, 2\n` +
    "zk_waiting_has\tdata\nzk_waiting_next\tcheck the firewall\n";
  const text = formatStatus([leader, readReplies("zk3:2181", { srvr: notServing, mntr })], plain, Infinity);
  expect(text).toContain(`zk1:2181: ${cause}`);
  expect(text).toContain("TLS handshakes fail at zk1:2181");
  expect(text).not.toContain("firewall");
});

test("status keeps the advice of a member that names a failed login", () => {
  const mntr =
    `${notServing}\nzk_waiting_cause\tmissing servers\nzk_waiting_reason\tit waits for servers 1, 2\n` +
    `zk_waiting_has\tdata\nzk_waiting_next\t${loginRemedy}\n`;
  const waiting = readReplies("zk3:2181", { srvr: notServing, mntr });
  expect(formatStatus([leader, waiting], plain, Infinity)).toContain(loginRemedy);
});

test("a server without a leader reports its refusals also if only srvr is allowed", () => {
  const alone = readReplies("zk1:2181", {
    srvr: `${notServing}\n${formatFaultLines(statusOf({ ensemble }))}`,
  });
  expect(formatStatus([alone], plain, Infinity)).toContain(cause);
});

test("a failed handshake is no fault while all running servers serve", () => {
  const stopped = { server: "zk2:2181", problem: "nothing listens", isServing: false, refused: [] };
  expect(formatStatus([leader, stopped], plain, Infinity)).not.toContain("TLS");
});

test("a failed handshake is not blamed while the other servers are down", () => {
  const waiting = readReplies("zk1:2181", {
    srvr: `${notServing}\n${formatFaultLines(statusOf({ ensemble }))}`,
  });
  const stopped = { server: "zk2:2181", problem: "nothing listens", isServing: false, refused: [] };
  expect(formatStatus([waiting, stopped], plain, Infinity)).not.toContain("TLS");
});
