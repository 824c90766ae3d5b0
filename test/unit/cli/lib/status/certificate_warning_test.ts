import { expect, test } from "bun:test";
import { statusOf } from "../../../../kit/serving/status.ts";
import { plain } from "../../../../../cli/lib/kit/text/style.ts";
import { readReplies } from "../../../../../cli/lib/status/server_evidence.ts";
import { formatStatus } from "../../../../../cli/lib/status/status_text.ts";
import { formatPrometheus } from "../../../../../src/admin/http/prometheus.ts";
import { mntr } from "../../../../../src/admin/words/mntr.ts";
import { srvr } from "../../../../../src/admin/words/stat.ts";

test("a certificate that ends within 30 days is in mntr, for Prometheus, and named by zoon status", () => {
  const textOf = (certificateDaysLeft?: number) => {
    const view = statusOf({ certificateDaysLeft });
    expect(formatPrometheus(view).includes(`zoon_tls_certificate_days_left ${certificateDaysLeft}.0\n`)).toBe(
      certificateDaysLeft !== undefined,
    );
    const status = readReplies("a:1", { srvr: srvr(view), mntr: mntr(view) });
    return formatStatus([status], plain, Infinity);
  };
  for (const days of [undefined, 30]) expect(textOf(days)).toEndWith("serves, standalone.\n");
  expect(textOf(1)).toContain("\na:1: a certificate for TLS expires in 1 day.");
  expect(textOf(0)).toContain("expires in less than a day");
  expect(textOf(-1)).toContain("a certificate for TLS has expired");
});

test("zoon status asks for the others if it knows only followers", () => {
  const view = statusOf({ mode: "follower" });
  const status = readReplies("a:1", { srvr: srvr(view), mntr: mntr(view) });
  expect(formatStatus([status], plain, Infinity)).toEndWith(
    "\na:1 is a follower: name the others with -s to see the leader.\n",
  );
  expect(formatStatus([status, { ...status, server: "b:1" }], plain, Infinity))
    .toContain("These servers all follow a leader");
});
