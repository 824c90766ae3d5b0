/** ClickHouse keeps its metadata in Zoon, beside the clients of others, while the leader is killed. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { until } from "../kit/wait.ts";
import { WireSession } from "../wire/session.ts";
import { ClickHouseServer, EmbeddedClickHouse } from "./clickhouse.ts";
import { ensureClickHouseServer, ensureEmbeddedClickHouse } from "./clickhouse_install.ts";
import { expectFailure } from "../kit/failure.ts";
import { alike, createEnsemble, type Ensemble, holdingCfg, type Member } from "../kit/processes/ensemble.ts";
import { brokenPromises, StockLoad } from "./stock_load.ts";
import { target } from "./target.ts";
import { dumpTree } from "./tree_dump.ts";

let ensemble: Ensemble;
let leader: Member;

beforeAll(async () => {
  ensureEmbeddedClickHouse();
  ensureClickHouseServer();
  ensemble = await createEnsemble(alike(target), { cfg: holdingCfg });
  leader = await ensemble.start();
});

afterAll(async () => {
  await ensemble?.destroy();
});

function followers(): string {
  return ensemble.members.filter((member) => member !== leader).map(({ address }) => address).join(",");
}

/** Kills the leader, and brings it back as a follower when `during` is over. */
async function withoutLeader(during: () => Promise<void>): Promise<void> {
  await leader.kill();
  await during();
  leader = await ensemble.start(leader.id);
}

test("tables of ClickHouse 26.12 outlive a leader, and so does what kazoo writes meanwhile", async () => {
  using load = await StockLoad.start(ensemble.connectString);
  await using house = new EmbeddedClickHouse(ensemble.connectString);
  await house.query("CREATE TABLE pairs (k Int32, v String) ENGINE = KeeperMap('/pairs') PRIMARY KEY k");
  await house.query("INSERT INTO pairs SELECT number, toString(number) FROM numbers(150)");
  await withoutLeader(async () => {
    await house.query("INSERT INTO pairs VALUES (1000, 'new')");
    expect(await house.query("SELECT count(), max(k) FROM pairs")).toBe("151\t1000\n");
    await load.progress(50);
  });
  await house.query(
    "CREATE TABLE copied (a Int32) ENGINE = ReplicatedMergeTree('/tables/copied', 'one') ORDER BY a",
  );
  await house.query("DROP TABLE copied SYNC");
  await house.query("DROP TABLE pairs SYNC");
  expect(brokenPromises(await load.finish(), await dumpTree(leader))).toEqual([]);
});

test(
  "ClickHouse writes the metadata of a replicated table again, from its own disk, to an ensemble that lacks them",
  async () => {
    await using house = new EmbeddedClickHouse(ensemble.connectString);
    await house.query("CREATE DATABASE moved ENGINE = Atomic");
    await house.query("CREATE TABLE moved.t (a Int32) ENGINE = MergeTree ORDER BY a");
    await house.query("INSERT INTO moved.t VALUES (1)");
    await house.query("DETACH TABLE moved.t");
    await house.query("ATTACH TABLE moved.t AS REPLICATED");
    await house.query("SYSTEM RESTORE REPLICA moved.t");
    const path = (await house.query("SELECT replica_path FROM system.replicas WHERE database = 'moved'"))
      .trim();
    expect(await house.query("SELECT a FROM moved.t")).toBe("1\n");
    const session = await WireSession.open(leader);
    expect((await session.getChildren(`${path}/parts`)).body).toEqual({ children: ["all_0_0_0"] });
    await session.close();
  },
);

test.if(target === "zoon")(
  "ClickHouse 26.12 finds out what the servers can do, and has transactions and unique keys, which ZooKeeper cannot offer",
  async () => {
    await using house = new EmbeddedClickHouse(
      ensemble.connectString,
      "<use_compression>1</use_compression>",
    );
    // The servers refuse compression, and ClickHouse goes on without it.
    await house.query("CREATE TABLE pairs (k Int32, v String) ENGINE = KeeperMap('/large') PRIMARY KEY k");
    const features = (await leader.word("ftfl")).trim().split("\n").map((line) => line.split("\t"));
    const logged = new Map(
      Array.from(
        house.log().matchAll(/Keeper feature flag (\w+): (\w+)/g),
        ([, name, state]) => [name, state],
      ),
    );
    expect(Array.from(logged, ([name, state]) => [name.toLowerCase(), state])).toEqual([
      ...features.map(([name, isOn]) => [name, isOn === "1" ? "enabled" : "disabled"]),
      // Zoon lacks this feature of ClickHouse Keeper.
      ["pipelined_requests", "disabled"],
    ]);
    const tooLarge = "INSERT INTO pairs SELECT 1, concat(repeat('a', 900000), repeat('b', 200000))";
    await expectFailure(house.query(tooLarge), "Coordination error: Bad arguments");
    expect(await house.query("SELECT count() FROM pairs")).toBe("0\n");

    await house.query("CREATE TABLE sums (a Int32) ENGINE = MergeTree ORDER BY a");
    for (const [sql, sum] of [["ROLLBACK", 0], ["COMMIT", 3]]) {
      for (
        const step of ["BEGIN TRANSACTION", "INSERT INTO sums VALUES (1)", "INSERT INTO sums VALUES (2)", sql]
      ) {
        await house.query(String(step));
      }
      expect(await house.query("SELECT sum(a) FROM sums")).toBe(`${sum}\n`);
    }

    await house.query("SET allow_experimental_unique_key = 1");
    await house.query("CREATE TABLE newest (k Int32, v Int32) ENGINE = MergeTree UNIQUE KEY k ORDER BY k");
    for (const v of [1, 2]) await house.query(`INSERT INTO newest VALUES (1, ${v})`);
    expect(await house.query("SELECT v FROM newest")).toBe("2\n");
  },
);

test(
  "ClickHouse 26.12 reads more at once than a request or a reply may have, and keeps its session",
  async () => {
    await using house = new EmbeddedClickHouse(ensemble.connectString);
    await house.query("SET max_threads = 1");
    const fill = async (table: string, rows: number, step: number, values: string) => {
      await house.query(
        `CREATE TABLE ${table} (k String, v String) ENGINE = KeeperMap('/${table}') PRIMARY KEY k`,
      );
      for (let from = 0; from < rows; from += step) {
        await house.query(`INSERT INTO ${table} SELECT ${values} FROM numbers(${from}, ${step})`);
      }
      return await house.query(`SELECT count(), max(length(v)) FROM ${table}`);
    };
    expect(await fill("many", 9000, 1000, "hex(SHA256(toString(number))), 'v'")).toBe("9000\t1\n");
    expect(await fill("wide", 700, 7, "toString(number), repeat('v', 100000)")).toBe("700\t100000\n");
    expect(house.log().match(/Connected to ZooKeeper at/g)).toHaveLength(1);
    await house.query("DROP TABLE wide SYNC");
  },
);

test(
  "a replicated table of two ClickHouse servers on followers stays writable when the leader is killed",
  async () => {
    const [one, other] = await ClickHouseServer.start(2, followers());
    await using _one = one;
    await using _other = other;
    await one.query(
      "CREATE TABLE t ON CLUSTER all (a Int32, day Date DEFAULT today()) " +
        "ENGINE = ReplicatedMergeTree('/clickhouse/tables/t', '{replica}', day, (a), 8192)",
    );
    await one.query("INSERT INTO t (a) VALUES (1)");
    await withoutLeader(async () => {
      const insert = () => other.query("INSERT INTO t (a) VALUES (2)");
      // With Apache's servers it needs a new session first, and refuses until then.
      await (target === "zoon" ? insert() : until("a new session", () => insert().catch(() => undefined)));
    });
    for (const server of [one, other]) {
      await until(
        "both rows",
        async () => await server.query("SELECT a FROM t ORDER BY a") === "1\n2\n" || undefined,
      );
    }
    const replicas =
      "SELECT name FROM system.zookeeper WHERE path = '/clickhouse/tables/t/replicas' ORDER BY name";
    expect(await one.query(replicas)).toBe("0\n1\n");
    if (target === "zoon") {
      expect((one.log() + other.log()).match(/.*(session has expired|readonly).*/gi)).toBeNull();
    }
  },
);
