/**
 * A program that takes a lock again and again, and adds 1 to a counter in a store that is not ZooKeeper's.
 * Standard output and input are its connection to that store: `get TOKEN` is answered by the counter,
 * `set TOKEN VALUE` by `ok` or `late`. It does not look whether it still has the lock before it writes: the
 * store has to refuse a write that comes too late.
 *
 * Arguments: address of the servers, session timeout in ms.
 */
import { createInterface } from "node:readline";
import { connect } from "../../mod.ts";
import { eachSession } from "../../src/recipes/each_session.ts";
import { Mutex } from "../../src/recipes/mutex.ts";

const [address, timeoutMs] = process.argv.slice(2);
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

async function ask(words: string): Promise<string> {
  console.log(words);
  return (await answers.next()).value ?? "late";
}

// After its session has expired, the holder continues with a new one.
await eachSession(() => connect(address, { sessionTimeoutMs: Number(timeoutMs) }), async (zk, signal) => {
  const mutex = new Mutex(zk, "/chaos/lock");
  const takeTurns = async () => {
    while (!signal.aborted) {
      const lock = await mutex.acquire({ signal });
      const value = Number(await ask(`get ${lock.token}`));
      await new Promise((resolve) => setTimeout(resolve, Math.random() * 20));
      await ask(`set ${lock.token} ${value + 1}`);
      await lock.release();
    }
  };
  // The lock also passes between calls of one client.
  await Promise.all([takeTurns(), takeTurns()]);
});
