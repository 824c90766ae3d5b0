import { expect, test } from "bun:test";
import { chownSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { serveControl } from "../../../../../cli/ensemble/control_server.ts";
import { resolveOwnDirectory } from "../../../../../cli/lib/connect/which_server/default_ensemble.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

test.skipIf(process.platform === "win32")(
  "no link makes a directory pass for this user's ensemble",
  async () => {
    const [own, other] = [makeTempDir(), makeTempDir()];
    const control = await serveControl(join(own, "control.sock"), () => Promise.resolve({ kind: "down" }));
    symlinkSync(join(own, "control.sock"), join(other, "control.sock"));
    symlinkSync(own, join(other, "link"));
    expect([own, other, join(other, "link")].map(resolveOwnDirectory)).toEqual([own, undefined, own]);
    if (process.getuid?.() === 0) {
      chownSync(own, 65534, 65534);
      expect(resolveOwnDirectory(own)).toBeUndefined();
    }
    await control.close();
  },
);
