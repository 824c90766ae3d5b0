/** The executables for arm64 on an emulated machine whose kernel has pages of 16 kB. It runs at a release. */
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { buildFor } from "../../packaging/executable/build.ts";
import { ensureDebianPackages } from "../interop/install.ts";
import { runProcess } from "../kit/processes/process.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { addCppLibrary, makeBareSystem } from "./bare_systems.ts";
import { ensureLargePageKernel, ensureSystemFiles } from "./system_files.ts";

/** The machine's first process. The machine stops when it ends. The log's thread takes most of the writes. */
const init = `#!/bin/sh -e
export PATH=/usr/local/bin:/bin HOME=/root
mount -t proc proc /proc
mount -t devtmpfs dev /dev
ip link set lo up
serve() {
  zoon server --data-dir /root/data > "$1" 2>&1 &
  until grep -qs ^ready "$1"; do kill -0 $! || { cat "$1"; exit; }; sleep 0.1; done
}
serve /root/first
echo "pages: $(awk '/^KernelPageSize/ { print $2; exit }' /proc/$!/smaps) kB"
for number in $(seq 400); do echo "create /n$number value-$number"; done > /root/writes
zoon shell -f /root/writes > /dev/null < /dev/null
echo "log threads: $(cat /proc/$!/task/*/comm | grep -cx Worker)"
kill -9 $!
wait
serve /root/second
sed 's/create \\(\\S*\\).*/get \\1/' /root/writes > /root/reads
echo "values: $(zoon shell -f /root/reads < /dev/null | sort -u | grep -c ^value-)"
zoon lock /lock -- echo "lock: held" < /dev/null
poweroff -f`;

/** With -icount the machine's clock counts instructions, so no timeout depends on the speed of this one. */
const emulator =
  "qemu-system-aarch64 -machine virt -cpu cortex-a76 -m 2048 -nic none -nographic -no-reboot " +
  "-icount shift=0,sleep=off";

test.each(["linux-arm64", "linux-arm64-musl"] as const)(
  "%s keeps 400 writes through kill -9, and grants a lock",
  async (platform) => {
    ensureDebianPackages(["qemu-system-arm"], () => Bun.which("qemu-system-aarch64") !== null);
    const root = makeBareSystem(platform);
    if (platform.endsWith("-musl")) addCppLibrary(platform, root);
    copyFileSync(buildFor(platform), join(root, "usr/local/bin/zoon"));
    writeFileSync(join(root, "init"), init, { mode: 0o755 });
    const files = makeTempPath("initrd");
    const pack = ['find . | "$0" cpio -o -H newc > "$1"', ensureSystemFiles("linux-x64").busybox, files];
    await runProcess(["sh", "-c", ...pack], { cwd: root, mustSucceed: true });

    const boot = ["-kernel", ensureLargePageKernel(), "-initrd", files, "-append", "quiet panic=-1"];
    const { out } = await runProcess([...emulator.split(" "), ...boot], {
      timeoutMs: 900_000,
      mustSucceed: true,
    });
    expect(out.match(/^(pages|log threads|values|lock): .*/gm), out)
      .toEqual(["pages: 16 kB", "log threads: 1", "values: 400", "lock: held"]);
  },
);
