import { join } from "node:path";
import { expect, test } from "bun:test";
import { silentLogger } from "../../../../src/base/log.ts";
import { openServiceManager } from "../../../../src/io/process/service_manager.ts";
import { startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { pickCases } from "../../../kit/runner/quick_run.ts";

/** Python's standard library has the datagram sockets that Bun lacks; it plays systemd's part. */
const receiver = `
import socket, sys
path = sys.argv[1]
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind("\\0" + path[1:] if path[0] == "@" else path)
print("bound", flush=True)
print(repr(s.recv(4096)), flush=True)
`;

const hasPython = process.platform === "linux" && Bun.which("python3") !== null;

test.skipIf(!hasPython).each(pickCases(["path", "abstract"]))(
  "a service manager at a socket by %s is told",
  async (kind) => {
    const directory = makeTempDir();
    const path = kind === "path" ? join(directory, "notify") : `@${directory}`;
    await using python = startProcess(["python3", "-c", receiver, path]);
    await python.printed("bound\n");
    openServiceManager(path, silentLogger)("READY=1", "STATUS=standalone");
    expect((await python.ended).out).toBe("bound\nb'READY=1\\nSTATUS=standalone'\n");
  },
);
