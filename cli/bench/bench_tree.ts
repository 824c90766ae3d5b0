/**
 * Creates the znodes that a load needs below a parent of its own, and deletes that parent with everything
 * below it.
 */
import { NoNodeError } from "../../mod.ts";
import { seededRandom } from "../../src/base/random.ts";
import { formatServer } from "../../src/client/connection_string.ts";
import { getInnerDetails, ZkError } from "../../src/client/errors.ts";
import { createWithoutStat } from "../../src/client/internals.ts";
import { systemRandom } from "../../src/io/system_random.ts";
import { failure } from "../lib/kit/errors.ts";
import { beginSession, connectTimeoutMs, openSession } from "../lib/connect/session.ts";
import { getProgramName } from "../lib/kit/self.ts";
import { quoteForShell } from "../lib/kit/text/shell_word.ts";
import { forEachPipelined, walkRequestsMax } from "../lib/subtrees/subtree.ts";
import { awaitWithTimeout } from "../lib/kit/within.ts";
import { deleteSubtree } from "../lib/subtrees/subtree_delete.ts";
import { keyPath, listDirectories } from "./load/layout.ts";
import { getOperation, needsKeys } from "./load/operations.ts";
import { findAddedWaitMs, type LoadPlan } from "./load/plan.ts";
import { bareBytes, type Written } from "./load/written.ts";
import type { Target } from "./target.ts";
import { checkDataSize, chooseMaxWritesInFlight } from "../lib/connect/large_requests.ts";

/** Maximum attempts to delete the parent znode. Requests of broken connections may still add children. */
const removalsMax = 5;
const removalMaxMs = 120_000;
/** Deletion is abandoned if no server has granted a session for this long. */
const absenceMaxMs = 5_000;
/** How long a run waits for each server to say whether it has the parent, in ms. A member may be down. */
const locateMaxMs = 1_000;

/** The subtree that holds the znodes of one run on one ensemble. */
export class BenchTree {
  /** The paths of all trees of this process. */
  static readonly ownPaths = new Set<string>();
  /** Connection string of the servers that have the tree, chroot included. */
  hosts: string;
  /** Path below the chroot. */
  readonly path = `/zoon-bench-${systemRandom().uint32().toString(16).padStart(8, "0")}`;
  readonly #load: LoadPlan;
  readonly #written: Written;

  constructor(hosts: string, load: LoadPlan, written: Written) {
    this.#written = written;
    this.hosts = hosts;
    this.#load = load;
    BenchTree.ownPaths.add(this.path);
  }

  /**
   * Creates the parent.
   * @throws {CliError} There is no session, the chroot does not exist, or it is not permitted.
   */
  async create(): Promise<void> {
    await using client = await this.#open();
    await createWithoutStat(client, this.path).catch((error: Error) => {
      const reason = error instanceof NoNodeError
        ? `the chroot ${client.chroot} does not exist`
        : error.message;
      throw failure(`cannot create a znode for the run on ${this.hosts}: ${reason}`);
    });
  }

  /**
   * Asks each server alone for the parent, and from then on uses only those that have it. A session picks any
   * server of `hosts`, so with unrelated servers the clean-up could find no parent and take it for deleted.
   *
   * @returns The servers that lack the parent. Those that do not answer are not among them.
   */
  async locate({ servers, chroot }: Target): Promise<string[]> {
    const names = servers.map(formatServer);
    const answers = await Promise.all(names.map((name) => this.#isOn(name + chroot)));
    const holders = names.filter((_, at) => answers[at] === true);
    if (holders.length > 0 && holders.length < names.length) this.hosts = holders.join(",") + chroot;
    return names.filter((_, at) => answers[at] === false);
  }

  /** @returns Undefined if the server does not answer soon. */
  async #isOn(server: string): Promise<boolean | undefined> {
    const client = beginSession(server, { sessionTimeoutMs: this.#load.sessionTimeoutMs });
    const asked = client.sync(this.path).then(async () => await client.exists(this.path) !== null);
    const answer = await awaitWithTimeout(asked.catch(() => undefined), locateMaxMs);
    await awaitWithTimeout(client.close(), locateMaxMs);
    return answer;
  }

  /** @returns The parent znodes of all bench runs on this ensemble; empty if `/` cannot be listed. */
  async listSiblings(): Promise<{ path: string; createdMs: number }[]> {
    try {
      await using client = await this.#open();
      const { children } = await client.getChildren("/");
      const paths = children.filter((name) => /^zoon-bench-[0-9a-f]{8}$/.test(name)).sort().map((name) =>
        `/${name}`
      );
      const stats = await Promise.all(paths.map((path) => client.exists(path)));
      return stats.flatMap((stat, at) =>
        stat === null ? [] : { path: paths[at], createdMs: Number(stat.ctime) }
      );
    } catch {
      return [];
    }
  }

  /** @returns The shell command that deletes a run's parent znode and everything below it. */
  formatRemovalCommand(path: string): string {
    return `${getProgramName()} shell -s ${quoteForShell(this.hosts)} deleteall ${path}`;
  }

  /** Creates the znodes of the load. @throws {CliError} If creating fails or the signal aborts. */
  async fill(signal: AbortSignal, onProgress: (part: number) => void): Promise<void> {
    const { mix, keyCount, depth, valueBytesMin, valueBytesMax, seed } = this.#load;
    const operations = mix.map(({ operation }) => operation);
    const directories = listDirectories(this.path, operations, this.#load);
    const keys = [...Array(operations.some(needsKeys) ? keyCount : 0).keys()];
    const random = seededRandom(seed);
    const bytes = new Uint8Array(valueBytesMax).map(() => random.uint32());
    const value = () =>
      bytes.subarray(0, valueBytesMin + random.uint32() % (valueBytesMax - valueBytesMin + 1));
    await using client = await this.#open();
    let made = 0;
    const create = async (path: string, data?: Uint8Array) => {
      await createWithoutStat(client, path, data);
      this.#written.add(bareBytes.create + path.length + (data?.length ?? 0));
      onProgress(++made / (directories.length + keys.length));
    };
    const dataBytes = valueBytesMax * Math.max(...operations.map((name) => getOperation(name).values));
    try {
      await checkDataSize(client, null, dataBytes);
      await forEachPipelined(directories, walkRequestsMax, signal, create);
      const atOnce = chooseMaxWritesInFlight(valueBytesMax, walkRequestsMax);
      await forEachPipelined(keys, atOnce, signal, (key) => create(keyPath(this.path, depth, key), value()));
    } catch (error) {
      const { message } = error as Error;
      const advice = error instanceof ZkError && getInnerDetails(error).mayBeTooLarge
        ? `. With --servers, add --set jute.maxbuffer=${2 * dataBytes}`
        : "";
      throw failure(`cannot prepare ${this.path} on ${this.hosts}: ${message}${advice}`);
    }
  }

  /**
   * Deletes the parent and everything below. Tries again if a connection is lost.
   * @throws {CliError} Something is left.
   */
  async remove(): Promise<void> {
    const { hosts, path } = this;
    const signal = AbortSignal.timeout(removalMaxMs);
    let seenMs = performance.now();
    for (let attempt = 1;; attempt++) {
      try {
        await using client = await this.#open();
        await client.sync(path).then(() => deleteSubtree(client, path, { batch: 0, signal }))
          .finally(() => seenMs = performance.now());
        return;
      } catch (error) {
        // An earlier attempt has succeeded, and its reply was lost.
        if (error instanceof NoNodeError) return;
        if (attempt === removalsMax || signal.aborted || performance.now() - seenMs > absenceMaxMs) {
          const remedy = `Delete it later: ${this.formatRemovalCommand(path)}`;
          throw failure(`${path} was left behind on ${hosts}. ${(error as Error).message}\n${remedy}`);
        }
        await Bun.sleep(1_000);
      }
    }
  }

  #open() {
    return openSession(
      this.hosts,
      { sessionTimeoutMs: this.#load.sessionTimeoutMs },
      { timeoutMs: connectTimeoutMs + findAddedWaitMs(this.#load) },
    );
  }
}
