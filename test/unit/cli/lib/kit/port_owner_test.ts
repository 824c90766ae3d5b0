import { describe, expect, test } from "bun:test";
import { appendFileSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import {
  describePortOwner,
  findListener,
  findPortOwner,
} from "../../../../../cli/lib/kit/process/port_owner.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

const header =
  "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";
const row = (local: string, state: string, inode: number) =>
  `   0: ${local} 00000000:0000 ${state} 00000000:00000000 00:00000000 00000000     0        0 ${inode} 1 0000 100 0\n`;

/** A /proc in which process 77 listens on 2181 over IPv4 and on 2182 over IPv6. */
function fakeProc(): string {
  const proc = makeTempDir();
  mkdirSync(join(proc, "net"));
  writeFileSync(
    join(proc, "net", "tcp"),
    header + row("0100007F:0885", "01", 11) + row("0100007F:0885", "0A", 12) + row("0100007F:9C40", "01", 14),
  );
  writeFileSync(join(proc, "net", "tcp6"), header + row(`${"0".repeat(32)}:0886`, "0A", 13));
  for (const [pid, inode] of [[76, 11], [77, 12], [77, 13], [76, 14]]) {
    mkdirSync(join(proc, String(pid), "fd"), { recursive: true });
    symlinkSync(`socket:[${inode}]`, join(proc, String(pid), "fd", String(inode)));
    writeFileSync(join(proc, String(pid), "comm"), "java\n");
  }
  mkdirSync(join(proc, "sys"));
  return proc;
}

test("the listener of an address is the socket that is bound to it, or else to all addresses", () => {
  const proc = fakeProc();
  const mapped = `${"0".repeat(16)}FFFF0000`;
  const rows = [[`${mapped}0200007F`, 11], [`${"0".repeat(24)}01000000`, 14]] as const;
  appendFileSync(
    join(proc, "net", "tcp6"),
    rows.map(([host, inode]) => row(`${host}:0885`, "0A", inode)).join(""),
  );
  expect(findListener("127.0.0.1", 2181, proc)).toEqual({ host: "127.0.0.1", pid: 77 });
  expect(findListener("127.0.0.2", 2181, proc)).toEqual({ host: "127.0.0.2", pid: 76 });
  expect(findListener("::1", 2181, proc)).toEqual({ host: "0:0:0:0:0:0:0:1", pid: 76 });
  expect(findListener("127.0.0.3", 2181, proc)).toEqual({ host: "*", pid: undefined });
  expect(findListener("127.0.0.3", 2182, proc)).toEqual({ host: "*", pid: 77 });
});

describe("findPortOwner()", () => {
  test("finds who listens over IPv4 or IPv6, and not who is merely connected", () => {
    const proc = fakeProc();
    expect(findPortOwner(2181, proc)).toEqual({ pid: 77, name: "java" });
    expect(findPortOwner(2182, proc)).toEqual({ pid: 77, name: "java" });
  });

  test("tells that an outgoing connection has the port", () => {
    const proc = fakeProc();
    const owner = findPortOwner(40_000, proc);
    expect(owner).toEqual({ pid: 76, name: "java", outgoing: true });
    expect(describePortOwner(owner)).toStartWith("an outgoing connection of process 76 (java), ");
    expect(describePortOwner(findPortOwner(2181, proc))).toBe("process 77 (java)");
    expect(describePortOwner(findPortOwner(2183, proc))).toBe("another process");
  });

  test("finds nothing for a free port or without /proc", () => {
    const proc = fakeProc();
    expect(findPortOwner(2183, proc)).toBeUndefined();
    // Without /proc the real system is asked, so this must be a port on which nothing listens.
    expect(findPortOwner(1, join(proc, "none"))).toBeUndefined();
  });

  test.if(process.platform === "linux")("finds this very process", async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = server.address();
    const port = address !== null && typeof address === "object" ? address.port : 0;
    expect(findPortOwner(port)?.pid).toBe(process.pid);
    server.close();
  });
});
