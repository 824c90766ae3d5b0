import { expect, test } from "bun:test";
import { describeDialError } from "../../../src/client/dial_problem.ts";
import { isRefused, isReset } from "../../../cli/lib/connect/dial_errors.ts";

/** As node:net fails for a name with two addresses. */
function failBoth(...codes: [string, string]): Error {
  const errors = ["::1", "127.0.0.1"].map((address, index) =>
    Object.assign(new Error(codes[index]), { code: codes[index], address })
  );
  return Object.assign(new AggregateError(errors), { code: codes[0] });
}

test("a name with several addresses has the problem of each, and one that they share once", () => {
  expect(describeDialError(failBoth("ECONNREFUSED", "ETIMEDOUT")))
    .toBe("at ::1: connection refused, nothing listens there; at 127.0.0.1: does not answer");
  expect(describeDialError(failBoth("ECONNREFUSED", "ECONNREFUSED"))).toBe(
    "connection refused, nothing listens there",
  );
});

test("an address that this machine cannot use is left out", () => {
  expect(describeDialError(failBoth("EADDRNOTAVAIL", "ETIMEDOUT"))).toBe("does not answer");
});

test.each([
  ["ECONNREFUSED", "ECONNREFUSED", true, false],
  ["EADDRNOTAVAIL", "ECONNREFUSED", true, false],
  ["ECONNREFUSED", "ETIMEDOUT", false, false],
  ["ENETUNREACH", "ENETUNREACH", false, false],
  ["ECONNREFUSED", "ECONNRESET", false, true],
  ["ECONNREFUSED", "EPIPE", false, true],
])("%s and %s: refused %p, reset %p", (first, second, refused, reset) => {
  const error = failBoth(first, second);
  expect([isRefused(error), isReset(error)]).toEqual([refused, reset]);
});
