/**
 * `zoon mirror` copies ensembles, Apache's and Zoon's, while they write and lose their leader. The copy
 * becomes an ensemble of its own.
 */
import { expect, test } from "bun:test";
import { cpSync, writeFileSync } from "node:fs";
import { fourLetterWord } from "../../src/local_ensemble/four_letter_word.ts";
import { openClient, type ZooKeeper } from "../../mod.ts";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { type Flavor, formatZooCfg, startServer } from "../kit/processes/server.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { until, untilMaxMs } from "../kit/wait.ts";
import { runZoon, startZoon } from "../kit/processes/zoon.ts";
import type { Target } from "../wire/connection.ts";
import { writeSome } from "./ensemble_checks.ts";
import { isLong } from "./long.ts";
import { alike, withEnsemble } from "../kit/processes/ensemble.ts";
import { securedEnsemble } from "./secured_ensemble.ts";
import { dumpTree, superCfg } from "./tree_dump.ts";

/** Writes that must be acknowledged before a test goes on. */
const someWrites = 200;

/** Creates sequential znodes, one after another, and survives lost connections. */
class Writer {
  acknowledged = 0;
  readonly #client: ZooKeeper;
  #isStopping = false;
  readonly #ended: Promise<void>;

  constructor(servers: string) {
    this.#client = openClient(servers);
    this.#ended = this.#write();
  }

  /** Waits for further acknowledged writes. */
  async progress(): Promise<void> {
    const enough = this.acknowledged + someWrites;
    await until(`${enough} acknowledged writes`, () => this.acknowledged >= enough || undefined);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#ended;
    await this.#client.close();
  }

  async #write(): Promise<void> {
    while (!this.#isStopping) {
      await this.#client.create("/written/n-", "x", { sequential: true }).then(
        () => this.acknowledged++,
        () => Bun.sleep(20),
      );
    }
  }
}

/** @returns Digests of a server's tree by zxid (hex). */
async function digestsOf(server: Target): Promise<ReadonlyMap<string, string>> {
  const lines = (await fourLetterWord(server, "hash").catch(() => "")).split("\n");
  return new Map(lines.flatMap((line) => line.includes(": ") ? [line.split(": ") as [string, string]] : []));
}

/**
 * Waits until both have a digest at a zxid that is newer than `after`, and demands that it is the same.
 * @returns The zxid.
 */
async function expectSameDigest(source: Target, copy: Target, after = "0"): Promise<string> {
  return await until("a digest of both at the same zxid", async () => {
    const [known, copied] = await Promise.all([digestsOf(source), digestsOf(copy)]);
    const zxid = [...copied.keys()].findLast((each) =>
      known.has(each) && BigInt(`0x${each}`) > BigInt(`0x${after}`)
    );
    if (zxid === undefined) return undefined;
    expect(copied.get(zxid)).toBe(known.get(zxid)!);
    return zxid;
  });
}

async function copyAndPromote(flavor: Flavor, isSecured: boolean): Promise<void> {
  const secured = isSecured ? securedEnsemble() : undefined;
  const cfg = secured && { ...secured.cfg, secureClientPortAddress: undefined };
  await withEnsemble(alike(flavor), { cfg }, async (ensemble) => {
    const directory = makeTempPath();
    const keys = makeTempPath();
    writeFileSync(keys, formatZooCfg({ ...secured?.cfg }));
    const copy = { host: "127.0.0.1", port: await freePort() };
    const mirror = () =>
      startZoon([
        "mirror",
        "--client-port",
        `${copy.port}`,
        "--config",
        keys,
        ensemble.connectString,
        directory,
      ]);
    await writeSome(await ensemble.start(), 100);
    const setup = openClient(ensemble.connectString);
    await setup.create("/written");
    await setup.close();
    const writer = new Writer(ensemble.connectString);
    await writer.progress();

    const first = mirror();
    await first.line(/^Following server/);
    await writer.progress();
    const before = await expectSameDigest(await ensemble.settled(), copy);
    await (await ensemble.settled()).kill();
    await writer.progress();
    await ensemble.start();
    const leader = await ensemble.settled();
    const after = await expectSameDigest(leader, copy, before);

    // The others go on without a copy that hangs, or is killed.
    first.signal("SIGSTOP");
    await writer.progress();
    await first.kill();
    await writer.progress();
    expect((await ensemble.settled()).id).toBe(leader.id);

    const second = mirror();
    await second.line(/^Following server/);
    await writer.progress();
    await expectSameDigest(leader, copy, after);
    await writer.stop();
    // The leader may apply the last txn later than the writer's server, so it is asked each time.
    await until("the copy to have all", async () => {
      const newest = /^Zxid: 0x.*$/m.exec(await leader.word("srvr"))![0];
      return (await fourLetterWord(copy, "srvr", untilMaxMs)).includes(newest) || undefined;
    });
    expect((await second.stop()).code).toBe(0);
    await runZoon(["mirror", "--promote", directory], { mustSucceed: true });

    const source = await dumpTree(leader);
    for (const next of [flavor, "zoon"] as const) {
      const dataDir = makeTempPath();
      cpSync(directory, dataDir, { recursive: true });
      const server = await startServer({ flavor: next, dataDir, cfg: superCfg });
      const tree = await dumpTree(server);
      for (const dump of [source, tree]) delete dump["/zookeeper/config"];
      expect(tree).toEqual(source);
      const client = openClient(server.address);
      const { path } = await client.create("/written/n-", "", { sequential: true });
      expect(Number(path.slice(-10))).toBeGreaterThanOrEqual(writer.acknowledged);
      await client.close();
      await server.stop();
    }
  });
}

test(
  "a copy of Apache 3.9 with TLS and logins between its servers",
  () => copyAndPromote("apache-3.9", true),
);
test("a copy of Zoon with TLS and logins between its servers", () => copyAndPromote("zoon", true));
test.if(isLong)("a copy of Apache 3.8", () => copyAndPromote("apache-3.8", false));
