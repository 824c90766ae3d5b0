/** ClickHouse servers that keep their metadata in a ZooKeeper ensemble. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { type RunningProcess, startProcess } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { ensureClickHouseServer, ensureEmbeddedClickHouse } from "./clickhouse_install.ts";

const queryMaxMs = 180_000;

/**
 * @returns The section of ClickHouse's configuration that names the ensemble.
 * @param more Further settings of the section.
 */
function zookeeperSection(connectString: string, more = ""): string {
  const nodes = connectString.split(",").map((address) => {
    const [host, port] = address.split(":");
    return `<node><host>${host}</host><port>${port}</port></node>`;
  });
  const timeouts =
    "<session_timeout_ms>60000</session_timeout_ms><operation_timeout_ms>30000</operation_timeout_ms>";
  return `<zookeeper>${nodes.join("")}${timeouts}${more}</zookeeper>`;
}

/** A directory of its own, and a process in it. */
abstract class ClickHouse {
  protected readonly directory = makeTempDir();
  protected process: RunningProcess | undefined;

  /** @returns The rows, with tabs between their values. @throws {Error} ClickHouse's message. */
  abstract query(sql: string): Promise<string>;

  /** What it has logged. */
  log(): string {
    return readFileSync(join(this.directory, "log"), "utf8");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process?.kill();
  }
}

/**
 * ClickHouse 26.12 inside a Python process. It has the client of its time for ZooKeeper, but no replication.
 */
export class EmbeddedClickHouse extends ClickHouse {
  #queries = 0;

  /** @param settings Further settings of the section `zookeeper`. */
  constructor(connectString: string, settings = "") {
    super();
    const config = join(this.directory, "config.xml");
    writeFileSync(
      config,
      `<clickhouse>${zookeeperSection(connectString, settings)}
        <keeper_map_path_prefix>/keeper_map</keeper_map_path_prefix>
        <macros><shard>one</shard><replica>one</replica></macros>
        <allow_experimental_transactions>1</allow_experimental_transactions>
        <logger><level>trace</level><log>${join(this.directory, "log")}</log></logger></clickhouse>`,
    );
    const program = join(import.meta.dir, "python", "clickhouse.py");
    this.process = startProcess(["python3", program, config, join(this.directory, "data")], {
      env: { PYTHONPATH: ensureEmbeddedClickHouse() },
      keepsInputOpen: true,
    });
  }

  async query(sql: string): Promise<string> {
    const python = this.process!;
    const index = this.#queries++;
    python.child.stdin!.write(`${JSON.stringify(sql)}\n`);
    // Other lines tell where it logs.
    const answer = await python.until(
      `the result of ${sql}`,
      () => python.out.match(/^\{.*\n/gm)?.[index],
      queryMaxMs,
    );
    const { rows, error } = JSON.parse(answer) as { rows?: string; error?: string };
    if (error !== undefined) throw new Error(error);
    return rows!;
  }
}

/** ClickHouse 18.16, a whole server with replication. It sends nothing but ZooKeeper's own requests. */
export class ClickHouseServer extends ClickHouse {
  readonly #httpPort: number;

  private constructor(httpPort: number) {
    super();
    this.#httpPort = httpPort;
  }

  /**
   * Starts servers that are each other's replicas: the cluster `all`, in which `{replica}` is the number of
   * the server.
   */
  static async start(count: number, connectString: string): Promise<ClickHouseServer[]> {
    const ports: number[][] = [];
    for (let index = 0; index < count; index++) {
      ports.push([await freePort(), await freePort(), await freePort()]);
    }
    const servers = ports.map(([httpPort]) => new ClickHouseServer(httpPort));
    await Promise.all(servers.map((server, index) => server.#start(index, ports, connectString)));
    return servers;
  }

  async query(sql: string): Promise<string> {
    // ClickHouse closes idle connections, perhaps just when the next query is sent.
    const reply = await fetch(`http://127.0.0.1:${this.#httpPort}/`, {
      method: "POST",
      body: sql,
      keepalive: false,
    });
    const text = await reply.text();
    if (!reply.ok) throw new Error(text);
    return text;
  }

  async #start(own: number, ports: readonly number[][], connectString: string): Promise<void> {
    const at = (name: string) => join(this.directory, name);
    mkdirSync(at("data"));
    const [httpPort, tcpPort, replicationPort] = ports[own];
    const replicas = ports.map(([, port]) => `<replica><host>127.0.0.1</host><port>${port}</port></replica>`);
    writeFileSync(
      at("config.xml"),
      `<yandex>${zookeeperSection(connectString)}
        <logger><level>debug</level><log>${at("log")}</log></logger>
        <listen_host>127.0.0.1</listen_host><interserver_http_host>127.0.0.1</interserver_http_host>
        <http_port>${httpPort}</http_port><tcp_port>${tcpPort}</tcp_port>
        <interserver_http_port>${replicationPort}</interserver_http_port>
        <path>${at("data")}/</path><tmp_path>${at("tmp")}/</tmp_path>
        <users_config>users.xml</users_config><default_profile>default</default_profile>
        <mark_cache_size>5000000</mark_cache_size><macros><replica>${own}</replica></macros>
        <distributed_ddl><path>/clickhouse/task_queue/ddl</path></distributed_ddl>
        <remote_servers><all><shard>${replicas.join("")}</shard></all></remote_servers></yandex>`,
    );
    writeFileSync(
      at("users.xml"),
      `<yandex><profiles><default/></profiles><quotas><default/></quotas><users><default><password/>
        <networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota></default></users></yandex>`,
    );
    const files = ensureClickHouseServer();
    const libraries = ["usr/lib", "lib"].map((name) => join(files, name, "x86_64-linux-gnu"));
    const command = [join(files, "usr/sbin/clickhouse-server"), `--config-file=${at("config.xml")}`];
    this.process = startProcess(command, {
      cwd: this.directory,
      env: { LD_LIBRARY_PATH: libraries.join(":") },
    });
    await this.process.until("ClickHouse to answer", () => this.query("SELECT 1").catch(() => undefined));
    // It answers before its DDL worker has a session. A query `ON CLUSTER` in between crashes it.
    await until(
      "ClickHouse's DDL worker",
      () => this.log().includes("DDLWorker: Processing tasks") || undefined,
    );
  }
}
