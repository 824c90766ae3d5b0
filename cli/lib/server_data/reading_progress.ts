import type { Disk } from "../../../src/base/disk.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { isTerminal } from "../../../src/io/process/is_terminal.ts";
import { writeErr } from "../kit/output.ts";
import { Progress } from "../kit/text/progress.ts";
import { supportsCursorMovement } from "../kit/text/style.ts";

export function withReadProgress(disk: Disk, line: Progress): Disk {
  return {
    ...disk,
    open(path, mode) {
      const file = disk.open(path, mode);
      if (mode !== "read") return file;
      const name = path.slice(path.lastIndexOf("/") + 1);
      const readAt = file.readAt.bind(file);
      const close = file.close.bind(file);
      return Object.assign(file, {
        readAt(target: Uint8Array, position: number): number {
          line.update(() => `Reading ${name}: ${Math.floor(100 * position / file.size())} %`);
          return readAt(target, position);
        },
        close(): void {
          close();
          line.clear();
        },
      });
    },
  };
}

/** Shown only if the command's output goes to the terminal. It would disturb a pager's screen. */
export const progressLine = new Progress(
  supportsCursorMovement() && isTerminal(2) ? writeErr : null,
  () => performance.now(),
  500,
);

/** The real disk, wrapped to show a progress line while a command reads large files. */
export const readDisk: Disk = withReadProgress(nodeDisk, progressLine);
