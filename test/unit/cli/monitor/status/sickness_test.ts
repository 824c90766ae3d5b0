/** The tools as processes, against ports that answer words as a server with a given status does. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { afterAll, expect } from "bun:test";
import { join } from "node:path";
import {
  answerFourLetter,
  FourLetterSettings,
  type FourLetterWord,
  parseFourLetterWhitelist,
} from "../../../../../src/admin/four_letter_words.ts";
import type { SicknessStatus, StatusView } from "../../../../../src/admin/status_view.ts";
import { runProcess } from "../../../../kit/processes/process.ts";
import { statusOf } from "../../../../kit/serving/status.ts";
import { slowTest } from "../../../../kit/runner/quick_run.ts";

const main = join(import.meta.dir, "../../../../../cli/main.ts");
const listeners: Server[] = [];
afterAll(() => listeners.forEach((listener) => listener.close()));

async function zoon(...words: string[]) {
  const { out, err, code } = await runProcess([process.execPath, main, ...words]);
  return { text: (out + err).replace(/\s+/g, " "), code };
}

/** @returns The address. */
async function listen(onWord: (word: FourLetterWord, socket: Socket) => void): Promise<string> {
  const listener = createServer((socket) => {
    socket.on("error", () => {}).on("data", (bytes) => onWord(String(bytes) as FourLetterWord, socket));
  });
  listeners.push(listener);
  await once(listener.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(listener.address() as AddressInfo).port}`;
}

/** @param whitelist By default only `srvr` is answered. */
function server(view: Partial<StatusView>, whitelist = ""): Promise<string> {
  const words = parseFourLetterWhitelist(whitelist, false);
  const settings = new FourLetterSettings(words, { resetConnectionStats() {} });
  return listen((word, socket) => socket.end(answerFourLetter(word, statusOf(view), settings)));
}

const disk = { cause: "disk", reason: "an fsync in /data has taken 3.2 s so far", isBehind: true } as const;
const port = {
  cause: "port",
  reason: "no follower reached its quorum port a:2888",
  isBehind: false,
} as const;
const standstill = {
  cause: "standstill",
  reason: "the process stood still for 0.7 s",
  isBehind: false,
} as const;

slowTest.each<[string, SicknessStatus, string, { ready: number; doctor: number }]>([
  ["a disk that is behind", disk, "dmesg", { ready: 1, doctor: 2 }],
  ["a disk that is as slow as all", { ...disk, isBehind: false }, "dmesg", { ready: 0, doctor: 1 }],
  ["a blocked port", port, "open that port", { ready: 0, doctor: 2 }],
  ["a standstill", standstill, "CPU quota", { ready: 0, doctor: 1 }],
])("each tool names %s and the remedy, with the default whitelist", async (_, sickness, remedy, codes) => {
  const sick = await server({ mode: "observer", sickness });
  const all = `${await server({ mode: "leader" })},${sick}`;
  const runs = await Promise.all([
    zoon("status", "-s", all),
    zoon("top", "-s", all, "-i", "100ms"),
    zoon("health", "-s", sick),
    zoon("health", "--ready", "-s", sick),
    zoon("doctor", "-s", all),
    zoon("status", "--json", "-s", all),
  ]);
  for (const { text } of runs) {
    for (const part of [sick, sickness.reason, remedy]) expect(text).toContain(part);
  }
  expect(runs.map(({ code }) => code)).toEqual([0, 0, 0, codes.ready, codes.doctor, 0]);
  const { servers } = JSON.parse(runs[5].text);
  expect(servers[0]).not.toHaveProperty("sickness");
  expect(servers[1]).toMatchObject({ state: "observer", sickness });
});

slowTest("status and doctor name a slow disk, and what a leader has noticed of its followers", async () => {
  const leader = await server({
    mode: "leader",
    recentFsyncMs: 310.94,
    ensemble: {
      peerState: "leading - broadcast",
      quorumSize: 3,
      blockedPorts: new Map([[2, "zk2:2888"]]),
      lateAcks: new Map([[3, 2140]]),
    },
  }, "mntr");
  for (const command of ["status", "doctor"]) {
    const { text } = await zoon(command, "-s", leader);
    expect(text).toContain("its disk is slow: an fsync takes 311 ms");
    expect(text).toContain("server 2 could not lead: its quorum port zk2:2888 accepts no connections");
    expect(text).toContain("server 3 has acknowledged no write for 2.1 s");
  }
});

const waiting = (serverId: number, cause: string, reason: string, next: string): Partial<StatusView> => ({
  serving: false,
  config: { ...statusOf().config, serverId },
  ensemble: {
    peerState: "looking",
    quorumSize: 5,
    waiting: { cause, reason, has: "data", awaited: [], next },
  },
});
const missing = (serverId: number, others: string) =>
  server(
    waiting(serverId, "missing servers", `it waits for servers ${others}`, "if lost: zoon recover-quorum"),
    "mntr",
  );

async function textsOf(...servers: Promise<string>[]): Promise<string[]> {
  const hosts = (await Promise.all(servers)).join();
  const runs = [["status"], ["doctor"], ["top", "-i", "100ms"]].map((words) => zoon(...words, "-s", hosts));
  return (await Promise.all(runs)).map(({ text }) => text);
}

slowTest("advice to give up data is shown only while the missing servers do not answer", async () => {
  const lost = await textsOf(missing(1, "3, 4, 5"), missing(2, "3, 4, 5"));
  for (const text of lost) expect(text).toContain("recover-quorum");
  const cutOff = [
    ...await textsOf(missing(1, "2, 3"), server({ mode: "follower" })),
    ...await textsOf(missing(1, "2, 3"), missing(2, "1, 3")),
  ];
  for (const text of cutOff) {
    expect(text).not.toContain("recover-quorum");
    expect(text).toContain("Check the network");
  }
});

slowTest("while a quorum port is blocked, nobody advises to wait", async () => {
  const electing = (id: number) => waiting(id, "election", "it takes part in an election", "wait");
  const texts = await textsOf(
    server(electing(1), "mntr"),
    server({ ...electing(2), sickness: port }, "mntr"),
  );
  for (const text of texts) {
    expect(text).not.toMatch(/(Next:|→) wait/);
    expect(text).toContain(`it cannot lead: ${port.reason}`);
  }
});

slowTest("a server that accepts connections and says nothing is called frozen", async () => {
  const frozen = await listen(() => {});
  for (const command of ["status", "doctor"]) {
    const { text } = await zoon(command, "-s", frozen, "--timeout", "1000");
    expect(text).toMatch(new RegExp(`${frozen}: accepts connections .* frozen.* paused container`));
  }
});
