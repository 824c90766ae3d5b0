import { test } from "bun:test";
import { Readers } from "../../../src/recipes/_inbox.ts";
import { expectFailure } from "../../kit/failure.ts";

test("a stream of changes ends if its signal aborts before the first change is asked for", async () => {
  const readers = new Readers<string, number>((_older, newer) => newer);
  const controller = new AbortController();
  const changes = readers.read({ signal: controller.signal });
  controller.abort(new Error("no more"));
  const first = changes.next();
  // This would end the stream, too, but without the signal's reason.
  readers.end();
  await expectFailure(first, "no more");
});
