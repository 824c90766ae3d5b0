import { expect, test } from "bun:test";
import { BadArgumentsError } from "../../../src/client/errors.ts";
import { Counter, Election, MultiLock, Mutex, Queue } from "../../../src/recipes/mod.ts";
import { connectFake } from "../client/session.ts";
import { failure } from "../../kit/failure.ts";

test.each([
  [{ timeout: 500 }, "write timeoutMs"],
  [{ timeoutMs: "5s" }, 'a number of milliseconds, not "5s"'],
  [{ signal: new AbortController() }, "pass the controller's signal"],
  [500, "options must be an object with signal, timeoutMs"],
])("a wait with %p is refused with the remedy instead of waiting for ever", async (options, remedy) => {
  const { client } = await connectFake();
  for (
    const call of [
      () => new Mutex(client, "/lock").acquire(options as object),
      () => new MultiLock(client, ["/a", "/b"]).acquire(options as object),
      () => new Election(client, "/leader").campaign(options as object),
      () => new Queue(client, "/queue").take(options as object),
      () => new Counter(client, "/count").get(options as object),
    ]
  ) {
    const error = await failure((async () => await call())());
    expect(error).toBeInstanceOf(BadArgumentsError);
    expect(error.message).toContain(remedy);
  }
});
