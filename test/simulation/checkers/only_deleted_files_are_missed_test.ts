import { expect, test } from "bun:test";
import { missingFileText, repairedText } from "../../../src/storage/needed_files.ts";
import { OnlyDeletedFilesAreMissed } from "./only_deleted_files_are_missed.ts";

const [deleted, snapshot, log] = ["snapshot.5", "snapshot.9", "log.6"].map((name) => `/data/${name}`);

test.each<[string, string[], number]>([
  ["a deleted snapshot, and its log", [deleted, log], 0],
  ["a log alone", [log], 1],
  ["another snapshot", [deleted, snapshot], 1],
  ["a log after the repair", [deleted, repairedText, log], 1],
])("OnlyDeletedFilesAreMissed judges the alarm for %s", (_title, events, count) => {
  const failures: string[] = [];
  const checker = new OnlyDeletedFilesAreMissed((failure) => void failures.push(failure));
  checker.onFileDeleted(1, deleted);
  for (const file of events) {
    if (file === repairedText) checker.onLog(1, repairedText, {});
    else checker.onLog(1, missingFileText, { file });
  }
  expect(failures).toHaveLength(count);
});
