import { expect, test } from "bun:test";
import { silentLogger } from "../../../src/base/log.ts";
import { FileSurvey } from "../../../src/storage/file_survey.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";

test("the figures follow the files within a second after a txn, and within ten on an idle server", () => {
  const disk = new MemoryDisk();
  const dirs = { snapshots: "/data/version-2", logs: "/logs/version-2" };
  disk.put(`${dirs.snapshots}/snapshot.0`, new Uint8Array(7));
  let zxid = 0;
  const survey = new FileSurvey({ disk, dirs, logger: silentLogger }, () => zxid, {
    *look() {},
    hasWork: false,
  });
  const logBytesAt = (second: number) => {
    disk.put(`${dirs.logs}/log.5`, new Uint8Array(second));
    survey.refresh(second * 1000);
    return survey.logDirBytes;
  };
  expect([1, 2, 11].map(logBytesAt)).toEqual([1, 1, 11]);
  zxid++;
  expect([logBytesAt(12), survey.snapshotDirBytes, survey.firstLoggedZxid]).toEqual([12, 7, 5]);
});
