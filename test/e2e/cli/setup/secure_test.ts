/**
 * `zoon secure`, with a test in the operator's place: it edits each zoo.cfg and restarts the server that is
 * named.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { connect } from "../../../../mod.ts";
import {
  findConnectionProblem,
  nothingListensThere,
} from "../../../../cli/lib/connect/connection_problem.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import type { RunningProcess } from "../../../kit/processes/process.ts";
import { readyPattern } from "../../../kit/processes/server.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { until, untilMaxMs } from "../../../kit/wait.ts";
import { startZoon } from "../../../kit/processes/zoon.ts";

const ids = [1, 2, 3];
/** All servers use the same ports, as on machines of their own. */
const hostOf = (id: number) => `127.0.0.${id + 1}`;

test.skipIf(process.platform !== "linux")("an ensemble changes to TLS while a client goes on", async () => {
  const directory = makeTempPath();
  const [open, secure, quorum, election] = await Promise.all(Array.from({ length: 4 }, freePort));
  const zooCfg = (id: number) => join(directory, String(id), "zoo.cfg");
  const members = ids.map((id) => `server.${id}=${hostOf(id)}:${quorum}:${election}\n`).join("");
  for (const id of ids) {
    const data = join(directory, String(id), "data");
    mkdirSync(data, { recursive: true });
    writeFileSync(join(data, "myid"), `${id}\n`);
    writeFileSync(
      zooCfg(id),
      `dataDir=${data}\ntickTime=500\ninitLimit=20\nsyncLimit=60\nsilentLeaderMs=0\nclientPortAddress=${
        hostOf(id)
      }\n` +
        `clientPort=${open}\n${members}`,
    );
  }
  const servers = new Map<number, RunningProcess>();
  const start = async (id: number) => {
    const server = startZoon(["server", zooCfg(id)]);
    servers.set(id, server);
    await server.line(readyPattern);
  };
  await Promise.all(ids.map(start));

  const hosts = ids.map((id) => `${hostOf(id)}:${open}`).join(",");
  const certificates = join(directory, "certificates");
  const flags = ["--secure-port", String(secure), "--path", certificates];
  const guide = startZoon(["secure", certificates, "-s", hosts, ...flags]);
  let read = 0;
  /** Waits for the next line that matches. */
  const line = (pattern: RegExp) =>
    until(String(pattern), () => {
      const lines = guide.out.split("\n").slice(0, -1);
      for (; read < lines.length; read++) {
        const found = pattern.exec(lines[read]);
        if (found !== null) return read++, found;
      }
      return undefined;
    });
  type Edit = (text: string, id: number) => string;
  const change = (id: number, edit: Edit) =>
    writeFileSync(zooCfg(id), edit(readFileSync(zooCfg(id), "utf8"), id));
  const restart = async (id: number) => {
    await servers.get(id)!.stop();
    await start(id);
  };
  /**
   * Restarts each server that is named, with the change of the step.
   *
   * @param mistake Is made on the first server, and must be noticed.
   */
  const follow = async (
    edit: Edit,
    mistake: { edit: Edit; told: RegExp; then?(id: number): Promise<void> },
  ) => {
    await line(/^Step \d of 3/);
    const modes: string[] = [];
    for (const _ of ids) {
      const [, host, mode] = await line(/^ +Restart ([\d.]+):\d+ \((\w+)\)/);
      modes.push(mode);
      const id = ids.find((each) => hostOf(each) === host)!;
      if (modes.length === 1) {
        const before = readFileSync(zooCfg(id));
        change(id, mistake.edit);
        await restart(id);
        await line(mistake.told);
        await mistake.then?.(id);
        writeFileSync(zooCfg(id), before);
      }
      change(id, edit);
      await restart(id);
      await line(/is back, as/);
    }
    expect(modes).toEqual(["follower", "follower", "leader"]);
  };

  const zk = await connect(hosts);
  await zk.create("/a", "kept");
  const understandTls: Edit = (text, id) => {
    const store = join(certificates, `${hostOf(id)}.pem`);
    const trust = join(certificates, "ca.pem");
    return `${text}secureClientPort=${secure}\nsecureClientPortAddress=${
      hostOf(id)
    }\nssl.keyStore.location=${store}\nssl.trustStore.location=${trust}
portUnification=true\nssl.quorum.keyStore.location=${store}\nssl.quorum.trustStore.location=${trust}\n`;
  };
  await follow(understandTls, {
    edit: (text, id) => understandTls(text, id).replace("portUnification=true\n", ""),
    told: /but the election port \S+ does not speak TLS: it needs portUnification=true/,
  });
  await follow((text) => `${text}sslQuorum=true\n`, {
    edit: (text) => text,
    told: /it needs sslQuorum=true/,
  });
  await zk.connected();
  expect((await zk.getData("/a")).text).toBe("kept");
  await zk.close();
  const identity = ["--ca", join(certificates, "ca.pem"), "--cert", join(certificates, "client.pem")];
  const run = async (words: string[], env?: Record<string, string>) => {
    const command = startZoon(words, { env });
    const { code } = await command.ended;
    return { code, text: command.out + command.err };
  };
  /** Asks one server only: the others must be found. */
  const ask = (command: string) => run([command, ...identity, "-s", `${hostOf(1)}:${secure}`]);
  const closeClientPort: Edit = (text) => text.replace(/^clientPort.*\n/gm, "");
  await follow((text, id) => closeClientPort(text, id).replace("portUnification=true\n", ""), {
    edit: closeClientPort,
    told: /but the election port \S+ answers without TLS: .* remove portUnification=true/,
    async then(closed) {
      for (const { text } of await Promise.all([ask("doctor"), ask("status"), run(["doctor", zooCfg(1)])])) {
        for (const id of ids) {
          expect(text).toContain(`election port ${hostOf(id)}:${election} answers without TLS`);
        }
        expect(text).toMatch(/quorum port \S+ answers without TLS: anybody can join/);
        expect(text).not.toContain(`client port ${hostOf(closed)}:`);
      }
      expect((await ask("status")).text.match(/client port \S+ answers without TLS/g)).toHaveLength(2);
    },
  });
  await line(/^All servers use TLS. 12 ports were tried/);
  for (const command of ["doctor", "status"]) {
    expect((await ask(command)).text).not.toContain("answers without");
  }
  for (const server of servers.values()) expect(server.err).not.toContain("no certificate");

  // Commands find the port of an installed server, and use its certificate.
  const installed = { ZOO_CONF_DIR: join(directory, "1") };
  expect(await run(["health", "--ready"], installed)).toMatchObject({ code: 0 });
  expect((await run(["status"], installed)).text.match(/follower|leader/g)!.length).toBeGreaterThanOrEqual(3);

  // Without the authority's key, as with the files of a company, the certificates are only checked.
  rmSync(join(certificates, "ca.key"));
  const again = () => run(["secure", certificates, "-s", hosts, ...flags]);
  expect(await again()).toMatchObject({ code: 0, text: expect.stringContaining("All servers use TLS") });
  const [first, second] = [1, 2].map((id) => join(certificates, `${hostOf(id)}.pem`));
  const own = readFileSync(first);
  writeFileSync(first, readFileSync(second));
  expect((await again()).text).toMatch(/servers would refuse \S+: it is for 127.0.0.3.*from your authority/);
  writeFileSync(first, own);

  const textOf = (name: string) => readFileSync(join(certificates, `${name}.pem`), "utf8");
  const tls = { ca: textOf("ca"), cert: textOf("client"), key: textOf("client") };
  const secured = await connect(ids.map((id) => `${hostOf(id)}:${secure}`).join(","), { tls });
  expect((await secured.getData("/a")).text).toBe("kept");
  await secured.close();
  for (const id of ids) {
    expect(await findConnectionProblem(hostOf(id), open, untilMaxMs)).toBe(nothingListensThere);
  }
  await Promise.all([...servers.values()].map((server) => server.stop()));
});
