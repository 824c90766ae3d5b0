import { describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { hasIpv6 } from "../../../kit/network/ipv6.ts";
import { runProcess, startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";

const main = join(import.meta.dir, "../../../../cli/main.ts");
const directory = makeTempDir();

/** Starts `zoon server` with its data under the test's directory. */
function start(name: string, ...words: string[]) {
  return startProcess([
    process.execPath,
    main,
    "server",
    "--client-port",
    "0",
    "--data-dir",
    join(directory, name),
    "--set",
    "preAllocSize=64",
    ...words,
  ], { cwd: directory });
}

/** Runs `zoon server` that is to end by itself. */
function runToEnd(...words: string[]) {
  return runProcess([process.execPath, main, "server", ...words], { cwd: directory });
}

describe("zoon server", () => {
  slowTest("prints one ready line, serves on the port it names, and stops in order at SIGTERM", async () => {
    const child = start("ready");
    const [line] = await child.line(/.*/);
    const [, port] = /^ready standalone 127\.0\.0\.1:(\d+) data \S+ready in \d+ ms$/.exec(line) ?? [];
    expect(Number(port)).toBeGreaterThan(0);

    const reply = await new Promise<string>((resolve, reject) => {
      let text = "";
      Bun.connect({
        hostname: "127.0.0.1",
        port: Number(port),
        socket: {
          open: (socket) => void socket.write("srvr"),
          data: (_socket, bytes) => void (text += new TextDecoder().decode(bytes)),
          close: () => resolve(text),
          error: (_socket, error) => reject(error),
        },
      }).catch(reject);
    });
    expect(reply).toMatch(/^Zookeeper version: 3\.9\.7-zoon-[^\n]+\n[^]*Mode: standalone\nNode count: 5\n$/);

    child.signal("SIGTERM");
    expect(await child.ended).toMatchObject({ code: 0 });
    expect(child.out).toBe(`${line}\n`);
    expect((await child.ended).err).toContain("Stopping reason=SIGTERM");
  });

  slowTest("prints the same as one JSON object, and stops at SIGINT", async () => {
    const child = start("json", "--json", "--log-format", "json");
    const ready = JSON.parse((await child.line(/.*/))[0]);
    expect(ready).toEqual({
      event: "ready",
      mode: "standalone",
      address: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
      dataDir: join(directory, "json"),
      startMs: expect.any(Number),
    });
    child.signal("SIGINT");
    expect(await child.ended).toMatchObject({ code: 0 });
    const events = (await child.ended).err.trimEnd().split("\n").map((line) => JSON.parse(line));
    expect(events.map(({ message }) => message)).toContain("Stopping");
  });

  slowTest("names the port that is busy and who uses it", async () => {
    const listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
    const { err, code } = await runToEnd(
      "--client-port",
      String(listener.port),
      "--data-dir",
      join(directory, "busy"),
    );
    listener.stop(true);
    const who = `process ${process.pid} \\(.+\\)`;
    expect(err).toMatch(new RegExp(`zoon: cannot listen on 127.0.0.1:${listener.port}: ${who} uses it; `));
    expect(code).toBe(1);
  });

  slowTest.skipIf(!hasIpv6)(
    "warns if another program answers at localhost on its port",
    async () => {
      const port = await freePort();
      using _other = Bun.listen({ hostname: "::1", port, socket: { data() {} } });
      const child = start("shared", "--client-port", String(port));
      await child.line(/^ready /);
      child.signal("SIGTERM");
      expect((await child.ended).err).toMatch(
        new RegExp(`Another program listens .* port=${port} program="process ${process.pid} `),
      );
    },
  );

  slowTest("names file, line, key and value of a bad configuration, and exits 2", async () => {
    writeFileSync(join(directory, "bad.cfg"), "dataDir=d\n\ntickTime=2s\n");
    const { err, out, code } = await runToEnd("bad.cfg");
    expect(err).toBe("zoon: bad.cfg:3: tickTime=2s must be a whole number of milliseconds, at least 1\n");
    expect(out).toBe("");
    expect(code).toBe(2);
  });

  slowTest("is refused alone without a port for clients", async () => {
    writeFileSync(join(directory, "closed.cfg"), "dataDir=./closed\nclientport=32181\n");
    const { err, out, code } = await runToEnd("closed.cfg");
    expect(err).toBe(
      'zoon: closed.cfg: clientPort is not set: closed.cfg:2 has "clientport", which is a different key; ' +
        "without it no client can connect\n",
    );
    expect([out, code]).toEqual(["", 2]);
  });

  slowTest("names a file that is missing", async () => {
    const { err, code } = await runToEnd("none.cfg");
    expect(err).toBe("zoon: none.cfg: there is no such file\n");
    expect(code).toBe(2);
  });

  slowTest("names a data directory that cannot be created", async () => {
    writeFileSync(join(directory, "file"), "");
    const { err, code } = await runToEnd("--client-port", "0", "--data-dir", join(directory, "file"));
    expect(err).toContain(join(directory, "file"));
    expect(err).toContain("ENOTDIR");
    expect(err).not.toContain("bug");
    expect(code).toBe(1);
  });

  slowTest("names a data directory that another server uses", async () => {
    const child = start("locked");
    await child.line(/^ready /);
    const { err, code } = await runToEnd("--client-port", "0", "--data-dir", join(directory, "locked"));
    expect(err).toContain(join(directory, "locked"));
    expect(err).toContain(String(child.pid));
    expect(code).toBe(1);
    child.signal("SIGTERM");
    expect(await child.ended).toMatchObject({ code: 0 });
  });

  slowTest("names the port of an ensemble that is in use, and what it is for", async () => {
    const taken = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
    const spare = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
    spare.stop(true);
    const addresses = [
      [`127.0.0.1:${taken.port}:${spare.port}`, "for its learners"],
      [`127.0.0.1:${spare.port}:${taken.port}`, "for elections"],
    ];
    for (const [address, purpose] of addresses) {
      const others = "server.2=127.0.0.1:3:4\nserver.3=127.0.0.1:5:6\n";
      const limits = "initLimit=5\nsyncLimit=2\nelectionPortBindRetry=1\nquorumListenOnAllIPs=false\n";
      writeFileSync(join(directory, "three.cfg"), `dataDir=./d\n${limits}server.1=${address}\n${others}`);
      const { err, code } = await runToEnd("three.cfg", "--id", "1");
      const { message } = /zoon: (?<message>.*)/.exec(err)!.groups!;
      // As root both ports open; else the other one is refused first.
      if (process.getuid?.() === 0) {
        expect(message).toStartWith(
          `cannot listen on 127.0.0.1:${taken.port} ${purpose}: process ${process.pid}`,
        );
      }
      expect(code).toBe(1);
    }
    taken.stop(true);
  });

  test.if(process.platform !== "win32")(
    "stops when its parent has ended, with --exit-with-parent",
    async () => {
      const command = `"$0" "$1" server --client-port 0 --data-dir "$2" --exit-with-parent & wait`;
      const shell = startProcess(["sh", "-c", command, process.execPath, main, join(directory, "parent")], {
        cwd: directory,
      });
      await shell.line(/^ready /);
      shell.signal("SIGKILL");
      // The server holds the other end of stderr until it has ended.
      expect((await shell.ended).err).toContain('Stopping reason="the parent process has ended"');
    },
  );
});
