import { afterEach, beforeEach, expect, mock, spyOn, test } from "bun:test";
import { beginKeyTabLogin } from "../../../../../cli/lib/connect/keytab_login.ts";
import * as gssapi from "../../../../../src/io/kerberos/gssapi.ts";
import { SystemClock } from "../../../../../src/io/system_clock.ts";
import { expectFailure } from "../../../../kit/failure.ts";

let nowMs: number, requests: number, isKeyWrong: boolean, targets: string[];

beforeEach(() => {
  [nowMs, requests, isKeyWrong, targets] = [0, 0, false, []];
  spyOn(SystemClock.prototype, "monotonicMs").mockImplementation(() => nowMs);
  spyOn(gssapi, "destroyCache").mockImplementation(() => {});
  spyOn(gssapi, "fillCache").mockImplementation(() => {
    requests++;
    if (isKeyWrong) throw new gssapi.WrongKeyError("wrong key");
    return 1000;
  });
  spyOn(gssapi, "createCachedInitiator").mockImplementation((target) =>
    ({ step: () => targets.push(target), isEstablished: target !== "refusing" }) as never
  );
});
afterEach(() => mock.restore());

async function logIn(principal: string, target: string): Promise<void> {
  await (await beginKeyTabLogin({ principal, keyTab: "/no/such/keytab" }, target)).step(new Uint8Array(0));
}

test("the sessions of a command try a wrong key once", async () => {
  isKeyWrong = true;
  for (; nowMs < 600_000; nowMs += 60_000) {
    await Promise.all(["a", "b"].map((target) => expectFailure(logIn("ada", target), "wrong key")));
  }
  expect(requests).toBe(1);
});

test("a command reaches another server with its old ticket after its key has changed", async () => {
  await logIn("bob", "a");
  [isKeyWrong, nowMs] = [true, 2_000_000];
  await logIn("bob", "b");
  expect({ requests, targets }).toEqual({ requests: 2, targets: ["a", "b"] });
});

test("a command gets new tickets after a server has refused one, and not otherwise", async () => {
  const counts = [];
  for (const target of ["a", "refusing", "a", "a"]) {
    nowMs += 5000;
    await logIn("eve", target);
    counts.push(requests);
  }
  expect(counts).toEqual([1, 1, 2, 2]);
});
