/**
 * Creates the znodes that a load needs below a parent of its own, and deletes that parent with everything
 * below it.
 */
import {
  ConnectionLossError,
  NodeExistsError,
  NoNodeError,
  SessionExpiredError,
  type ZooKeeper,
} from "../../mod.ts";
import { seededRandom } from "../../src/base/random.ts";
import { formatServer } from "../../src/client/connection_string.ts";
import { getInnerDetails, ZkError } from "../../src/client/errors.ts";
import { createWithoutStat } from "../../src/client/internals.ts";
import { systemRandom } from "../../src/io/system_random.ts";
import { CliError, failure } from "../lib/kit/errors.ts";
import { readConnectionString } from "../lib/connect/server_addresses.ts";
import { beginSession, connectTimeoutMs, openSession } from "../lib/connect/session.ts";
import { getProgramName } from "../lib/kit/self.ts";
import { quoteForShell } from "../lib/kit/text/shell_word.ts";
import { forEachPipelined, walkRequestsMax } from "../lib/subtrees/subtree.ts";
import { awaitWithTimeout } from "../lib/kit/await_with_timeout.ts";
import { deleteSubtree } from "../lib/subtrees/subtree_delete.ts";
import { keyPath, listDirectories, listNeededZnodes } from "./load/layout.ts";
import { getOperation } from "./load/operations.ts";
import { findAddedWaitMs, type LoadPlan } from "./load/plan.ts";
import { bareBytes, type Written } from "./load/written.ts";
import type { Target } from "./target.ts";
import { checkDataSize, chooseMaxWritesInFlight } from "../lib/connect/large_requests.ts";

/** Maximum attempts to delete the parent znode. Requests of broken connections may still add children. */
const removalsMax = 5;
/** Preparation is abandoned after this many lost connections in a row, without a znode between them. */
const lossesMax = 5;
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
  async create(signal: AbortSignal): Promise<void> {
    await this.#repeatAfterLoss(signal, (_client, create) => create(this.path)).catch((error: Error) => {
      if (error instanceof CliError) throw error;
      const reason = error instanceof NoNodeError
        ? `the chroot ${readConnectionString(this.hosts).chroot} does not exist`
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
    const directories = listDirectories(this.path, this.#load);
    const keys = [...Array(listNeededZnodes(this.#load).has("keys") ? keyCount : 0).keys()];
    const dataBytes = valueBytesMax *
      Math.max(Math.sign(keys.length), ...mix.map(({ operation }) => getOperation(operation).values));
    // One flag for each key, then for each directory.
    const isMade = new Uint8Array(keys.length + directories.length);
    let made = 0;
    try {
      await this.#repeatAfterLoss(signal, async (client, create) => {
        // Each attempt gives a key the same value.
        const random = seededRandom(seed);
        const bytes = new Uint8Array(valueBytesMax).map(() => random.uint32());
        const value = () =>
          bytes.subarray(0, valueBytesMin + random.uint32() % (valueBytesMax - valueBytesMin + 1));
        const createOnce = async (index: number, path: string, data?: Uint8Array) => {
          if (isMade[index]) return;
          await create(path, data);
          isMade[index] = 1;
          this.#written.add(bareBytes.create + path.length + (data?.length ?? 0));
          onProgress(++made / isMade.length);
        };
        const createDirectory = (at: number) => createOnce(keys.length + at, directories[at]);
        const createKey = (key: number) => createOnce(key, keyPath(this.path, depth, key), value());
        await checkDataSize(client, null, dataBytes);
        await forEachPipelined([...directories.keys()], walkRequestsMax, signal, createDirectory);
        await forEachPipelined(
          keys,
          chooseMaxWritesInFlight(valueBytesMax, walkRequestsMax),
          signal,
          createKey,
        );
      });
    } catch (error) {
      const { message } = error as Error;
      const advice = error instanceof ZkError && getInnerDetails(error).mayBeTooLarge
        ? `. With --servers, add --set jute.maxbuffer=${2 * dataBytes}`
        : "";
      throw failure(`cannot prepare ${this.path} on ${this.hosts}: ${message}${advice}`);
    }
  }

  /**
   * Repeats work with a new session if its connection or session is lost. A lost create may have happened,
   * and only this run writes here, so a repeated create accepts an existing znode.
   */
  async #repeatAfterLoss(
    signal: AbortSignal,
    work: (client: ZooKeeper, create: (path: string, data?: Uint8Array) => Promise<void>) => Promise<void>,
  ): Promise<void> {
    for (let losses = 0, isRepeat = false;; isRepeat = true) {
      await using client = await this.#open();
      try {
        return await work(client, async (path, data) => {
          await createWithoutStat(client, path, data).catch((error) => {
            if (!isRepeat || !(error instanceof NodeExistsError)) throw error;
          });
          losses = 0;
        });
      } catch (error) {
        const isLoss = error instanceof ConnectionLossError || error instanceof SessionExpiredError;
        if (!isLoss || ++losses === lossesMax || signal.aborted) throw error;
      }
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
