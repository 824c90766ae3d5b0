import { type Disk, DiskError } from "../base/disk.ts";
import type { Logger } from "../base/log.ts";
import { wrapDisk } from "../base/file_calls.ts";

/**
 * Wraps a disk so that a directory that cannot be fsynced causes one warning, and no error. Some file systems
 * refuse the call with EINVAL, such as VirtualBox and 9p shares. (Apache never fsyncs a directory.) All other
 * errors stay errors.
 */
export function withOptionalDirectoryFsync(disk: Disk, logger: Logger): Disk {
  let isReported = false;
  const isUnsupported = (error: unknown): boolean => {
    if (!(error instanceof DiskError) || (error.code !== "EINVAL" && error.code !== "ENOTSUP")) return false;
    if (!isReported) {
      logger.warn(
        "This file system cannot fsync a directory: a power failure may lose the newest files. Use a local file system for data that matters",
        { directory: error.path, error: error.code },
      );
    }
    isReported = true;
    return true;
  };
  return wrapDisk(disk, {
    fsyncDirectory(path) {
      try {
        disk.fsyncDirectory(path);
      } catch (error) {
        if (!isUnsupported(error)) throw error;
      }
    },
    start(call, done) {
      if (call.op !== "fsyncDirectory") disk.start(call, done);
      else disk.start(call, (error) => done(isUnsupported(error) ? null : error));
    },
  });
}
