/** A server whose data is so old that its numbers end. */
import { expect, test } from "bun:test";
import { writeAgedData } from "../../kit/storage/aged_data.ts";
import { fourLetterWord } from "../../../src/local_ensemble/four_letter_word.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { runZoon } from "../../kit/processes/zoon.ts";
import { createFlags } from "../../wire/codes.ts";
import { WireSession } from "../../wire/session.ts";

const flags = ["--four-letter-words", "*"];

test("at the end of a sequence counter locks fail, and log, mntr, status and doctor name the znode", async () => {
  const server = await startServer({
    cfg: null,
    dataDir: writeAgedData(makeTempPath(), { counter: 0x7ffffffe }),
    flags,
  });
  const zoon = (name: string, ...words: string[]) =>
    runZoon([name, "-s", `${server.host}:${server.port}`, ...words]);
  expect(await fourLetterWord(server, "mntr"))
    .toContain("zk_sequence_numbers_left\t1\nzk_sequence_path\t_/old\n");
  expect((await zoon("lock", "/old", "--", "echo", "held")).out).toBe("held\n");
  const refused = await zoon("lock", "/old", "--", "echo", "held");
  expect([refused.out, refused.err]).toEqual(["", expect.stringContaining("no sequence numbers left")]);
  for (const name of ["status", "doctor"]) {
    expect((await zoon(name)).out).toContain("/old has no sequence numbers left");
  }

  // This create does not move pzxid, by which a server finds the events that a client has missed.
  const session = await WireSession.open(server);
  const { zxid } = await session.exists("/old");
  expect((await session.create("/old/plain")).name).toBe("OK");
  await session.setWatches({ relativeZxid: zxid, child: ["/old"] });
  expect(session.history.filter((one) => one.kind === "event").map(({ text }) => text))
    .toEqual(["children /old"]);

  for (const path of ["/old/plain", "/old"]) await session.delete(path);
  await session.create("/old");
  expect((await session.create("/old/n", { flags: createFlags.sequential })).body.path)
    .toBe("/old/n0000000000");
  await session.close();
  await server.stop();
  expect(server.err).toMatch(/Sequential create refused.* parent=\/old remedy="delete the znode/);
  expect(server.err).not.toContain("Digest mismatch");
});

for (const lastCounter of [-1, 0, 1, 5]) {
  for (const [signal, snapCount] of [["SIGTERM", 2], ["SIGKILL", 1000]] as const) {
    test(`a standalone server's zxids run into the next epoch: ${signal} at counter ${lastCounter}`, async () => {
      const dataDir = writeAgedData(makeTempPath(), { zxid: 2 ** 32 - 5 });
      const zxids: bigint[] = [];
      for (const untilZxid of [2 ** 32 + lastCounter, 2 ** 32 + 12, 2 ** 32 + 16]) {
        const server = await startServer({ cfg: null, dataDir, flags: ["--set", `snapCount=${snapCount}`] });
        const session = await WireSession.open(server);
        expect((await session.exists("/old")).body.stat.version).toBe(zxids.length);
        do {
          zxids.push((await session.setData("/old", "y")).body.stat.mzxid);
        } while (
          zxids.at(-1)! < untilZxid
        );
        await server.stop(signal);
        expect(server.err).not.toContain("ERROR");
      }
      expect(zxids).toEqual([...new Set(zxids)].sort((one, other) => Number(one - other)));
    });
  }
}
