import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { silentLogger } from "../../../src/base/log.ts";
import { openServiceManager } from "../../../src/io/process/service_manager.ts";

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

test.skipIf(!hasPython).each(["path", "abstract"])(
  "a service manager at a socket by %s is told",
  async (kind) => {
    const directory = mkdtempSync(join(tmpdir(), "zoon-notify-"));
    const path = kind === "path" ? join(directory, "notify") : `@${directory}`;
    const python = spawn("python3", ["-c", receiver, path], { stdio: ["ignore", "pipe", "inherit"] });
    try {
      let output = "";
      for await (const chunk of python.stdout) {
        if (output === "") openServiceManager(path, silentLogger)("READY=1", "STATUS=standalone");
        output += chunk;
      }
      expect(output).toBe("bound\nb'READY=1\\nSTATUS=standalone'\n");
    } finally {
      python.kill();
      rmSync(directory, { recursive: true, force: true });
    }
  },
);
