import { expect, test } from "bun:test";
import { silentLogger } from "../../../../src/base/log.ts";
import { ExpiryWarnings } from "../../../../src/io/tls/expiry_warnings.ts";

const dayMs = 86_400_000;

test("each limit is named once, and again for a new certificate", () => {
  const warned: unknown[] = [];
  let nowMs = 0;
  const logger = {
    ...silentLogger,
    warn: (message: string, fields?: { days?: unknown }) => void warned.push(`${message}: ${fields?.days}`),
  };
  const warnings = new ExpiryWarnings(logger, () => nowMs);
  expect(warnings.firstEndMs).toBeUndefined();
  const ending = { what: "The certificate", path: "server.pem", endsMs: 40 * dayMs };
  const user = {};
  warnings.replace({}, [{ what: "The list", path: "crl.pem", endsMs: 800 * dayMs }]);
  warnings.replace(user, [ending, { what: "The authority", path: "ca.pem", endsMs: 400 * dayMs }]);
  // Another port with the same certificate.
  warnings.replace({}, [ending]);
  expect(warnings.firstEndMs).toBe(40 * dayMs);
  for (const day of [9, 10.5, 11, 20, 34, 39, 39.5, 40.5, 41]) {
    nowMs = day * dayMs;
    warnings.check();
  }
  expect(warned).toEqual([
    "The certificate expires soon: 29",
    "The certificate expires soon: 6",
    "The certificate expires soon: 0",
    "The certificate has expired: -1",
  ]);
  warnings.replace(user, [{ ...ending, endsMs: 50 * dayMs }]);
  expect(warned).toHaveLength(5);
});
