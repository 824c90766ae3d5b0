/** Apache's servers give the last sequence number again and again. */
import { expect, test } from "bun:test";
import { connect, SystemError } from "../../mod.ts";
import { Mutex } from "../../recipes.ts";
import { expectFailure } from "../kit/failure.ts";
import { writeAgedData } from "../kit/storage/aged_data.ts";
import { startServer } from "../kit/processes/server.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";

test("a lock on an Apache server whose counter ends has one holder, and Zoon opens the data", async () => {
  const dataDir = writeAgedData(makeTempPath(), { counter: 0x7ffffffe });
  const apache = await startServer({ flavor: "apache-3.8", dataDir });
  try {
    await using zk = await connect(apache.address);
    const last = await new Mutex(zk, "/old").acquire();
    const others = await Promise.allSettled([1, 2, 3].map(() => new Mutex(zk, "/old").acquire()));
    expect(others).toEqual(others.map(() => ({ status: "rejected", reason: expect.any(SystemError) })));
    await last.release();
    await expectFailure(new Mutex(zk, "/old").acquire(), "no sequence numbers left");
    // The last txn of the log has a wrong digest.
    await zk.create("/old/plain", "");
    await apache.kill();
  } finally {
    await apache.stop();
  }

  const zoon = await startServer({ cfg: null, dataDir });
  {
    await using zk = await connect(zoon.address);
    expect((await zk.getChildren("/old")).children).toEqual(["plain"]);
  }
  await zoon.stop();
  expect(zoon.err).not.toContain("Digest mismatch");
});
