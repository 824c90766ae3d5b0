import { DiskError, isDiskFull } from "../../../src/base/disk.ts";
import {
  BadSnapshotError,
  CorruptLogError,
  DataDirectoryError,
  RecoveryError,
} from "../../../src/storage/errors.ts";
import { failure } from "../kit/errors.ts";

/** @returns A message for the user if the storage failed. An unexpected error is returned unchanged. */
export function explainStorageError(error: unknown): unknown {
  if (error instanceof DiskError) {
    const remedy = isDiskFull(error)
      ? ". Nothing was left behind; free up space, or choose another disk"
      : "";
    return failure(`cannot use ${error.path}: ${error.reason}${remedy}`);
  }
  const isAboutData = error instanceof RecoveryError || error instanceof CorruptLogError ||
    error instanceof DataDirectoryError || error instanceof BadSnapshotError;
  return isAboutData ? failure(error.message) : error;
}
