/**
 * Random requests of every kind. They use few paths, so that each request depends on those before it, and
 * they look at the tree, so that versions and Stats are often the right ones.
 */
import { createHash } from "node:crypto";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { Stat } from "../../../src/protocol/stat.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import { readStat } from "../../kit/serving/pipeline.ts";
import { anyStat, encodeCheckStat } from "../../kit/serving/request_bodies.ts";
import { type Acl, bodies, concat, openAcl } from "../../wire/frames.ts";

export interface Request {
  readonly kind: keyof typeof OpCode;
  readonly body: Uint8Array;
}

/** A new opcode is a type error until it has a body below. No client sends the first four. */
type Kind = Exclude<
  keyof typeof OpCode,
  "notification" | "error" | "createSession" | "deleteContainer" | "closeSession" | "sasl"
>;

const creates = ["create", "create2", "createContainer", "createTTL", "createIfNotExists"] as const;
const changes = [...creates, "setData", "setData", "delete", "tryRemove", "removeRecursive"] as const;
const conditions = ["check", "checkStat", "checkStat", "checkNotExists"] as const;
const logins = ["ann:x", "bob:y"];
const quota = "/zookeeper/quota/a";

export class RandomRequests {
  readonly #chance: Chance;
  readonly #tree: DataTree;
  #lastPath = "/a";

  constructor(chance: Chance, tree: DataTree) {
    this.#chance = chance;
    this.#tree = tree;
  }

  /** @returns The requests that give /a a quota. */
  static makeQuota(): Request[] {
    const znodes = { "": "", "/zookeeper_limits": "count=2,bytes=4", "/zookeeper_stats": "count=0,bytes=0" };
    return Object.entries(znodes).map(([name, data]) => ({
      kind: "create",
      body: bodies.create(quota + name, data, openAcl, 0),
    }));
  }

  makeAny(): Request {
    const chance = this.#chance;
    return chance.happens(0.7)
      ? this.#make(
        chance.pick([...changes, "setACL", "setACL", "setACL", "multi", "multi", "multi", "multi"]),
      )
      : this.#make(chance.pick([...Object.keys(this.#bodies) as Kind[], "auth", "auth"]));
  }

  makeEphemeral(): Request {
    return { kind: "create", body: bodies.create(this.#pickPath(), "e", openAcl, 1) };
  }

  #make(kind: Kind): Request {
    return { kind, body: this.#bodies[kind](this.#pickPath()) };
  }

  readonly #read = (path: string) => bodies.getData(path, this.#chance.happens(0.5));
  readonly #create = (path: string) =>
    bodies.create(path, this.#pickData(), this.#pickAcl(0.2), this.#chance.pick([0, 0, 0, 0, 1, 1, 2, 3]));
  readonly #versioned = (path: string) => bodies.check(path, this.#pickVersion(path, "version"));
  readonly #watches = (path: string) => ({
    relativeZxid: BigInt(this.#tree.lastProcessedZxid - this.#chance.whole(0, 2)),
    [this.#chance.pick(["data", "exist", "child", "persistent", "recursive"])]: [path],
  });

  readonly #bodies: Readonly<Record<Kind, (path: string) => Uint8Array>> = {
    create: this.#create,
    create2: this.#create,
    createIfNotExists: this.#create,
    createContainer: (path) => bodies.create(path, this.#pickData(), this.#pickAcl(0.2), 4),
    createTTL: (path) =>
      bodies.createTTL(path, this.#pickData(), this.#pickAcl(0.2), this.#chance.pick([5, 5, 6]), 60_000n),
    setData: (path) => bodies.setData(path, this.#pickData(), this.#pickVersion(path, "version")),
    setACL: (path) => bodies.setACL(path, this.#pickAcl(0.7), this.#pickVersion(path, "aversion")),
    delete: this.#versioned,
    tryRemove: this.#versioned,
    removeRecursive: (path) => bodies.delete(path, this.#chance.pick([2, 4, 100])),
    check: this.#versioned,
    checkNotExists: this.#versioned,
    checkStat: (path) => {
      const body = new JuteWriter();
      encodeCheckStat(body, path, -1, this.#findStat(path));
      return body.view();
    },
    multi: () => this.#makeParts([...changes, ...conditions, ...conditions]),
    multiRead: () => this.#makeParts(["getData", "getChildren", "exists"]),
    reconfig: () => bodies.reconfig(null, "3", null, -1n),
    exists: this.#read,
    getData: (path) => this.#read(this.#chance.happens(0.3) ? `${quota}/zookeeper_stats` : path),
    getChildren: this.#read,
    getChildren2: this.#read,
    filteredList: (path) => bodies.filteredList(path, false, this.#chance.whole(0, 2)),
    listWithStatAndData: (path) => bodies.listWithStatAndData(path, false, 0, true, true),
    getChildrenRecursive: (path) => bodies.delete(path, 100),
    getChildrenPart: (path) => concat(bodies.delete(path, 0), Uint8Array.of(0, 0, 0, 1)),
    getACL: bodies.getACL,
    getAllChildrenNumber: bodies.getAllChildrenNumber,
    getEphemerals: () => bodies.getEphemerals("/"),
    sync: bodies.sync,
    addWatch: (path) => bodies.addWatch(path, this.#chance.whole(0, 1)),
    checkWatches: (path) => bodies.checkWatches(path, this.#chance.whole(1, 5)),
    removeWatches: (path) => bodies.removeWatches(path, this.#chance.whole(1, 5)),
    setWatches: (path) => bodies.setWatches(this.#watches(path)),
    setWatches2: (path) => bodies.setWatches2(this.#watches(path)),
    auth: () => bodies.auth("digest", this.#chance.pick(logins)),
    whoAmI: () => new Uint8Array(),
    ping: () => new Uint8Array(),
  };

  #makeParts(kinds: readonly Kind[]): Uint8Array {
    const parts = Array.from(
      { length: this.#chance.whole(1, 3) },
      () => this.#make(this.#chance.pick(kinds)),
    );
    return bodies.multi(parts.map(({ kind, body }) => ({ type: OpCode[kind], body })));
  }

  /** @returns In most cases the last path, its parent or a child. */
  #pickPath(): string {
    const chance = this.#chance;
    const last = this.#lastPath;
    const parent = last.slice(0, last.lastIndexOf("/"));
    const mayDescend = last.length < 6 && this.#tree.store.findPath(last) !== noZnode;
    const name = chance.pick(["/a", "/b"]);
    return this.#lastPath = chance.pick([
      last,
      last,
      parent || last,
      (mayDescend ? last : parent) + name,
      name,
    ]);
  }

  #pickData(): string | null {
    return this.#chance.pick([null, "", "x", "longer"]);
  }

  #pickVersion(path: string, field: "version" | "aversion"): number {
    const version = this.#findStat(path)[field];
    return this.#chance.pick([-1, version, version, version, version - 1]);
  }

  /** @param closed The probability of an ACL that is not the open one. */
  #pickAcl(closed: number): readonly Acl[] {
    const chance = this.#chance;
    if (!chance.happens(closed)) return openAcl;
    const login = chance.pick(logins);
    const id = `${login.split(":")[0]}:${createHash("sha1").update(login).digest("base64")}`;
    const owner = chance.happens(0.3) ? { scheme: "auth", id: "" } : { scheme: "digest", id };
    // In most cases everybody may change the ACL, so that a znode does not stay closed.
    const perms = chance.whole(0, 15) + (chance.happens(0.9) ? 16 : 0);
    return [{ perms, scheme: "world", id: "anyone" }, { perms: 31, ...owner }];
  }

  #findStat(path: string): Stat {
    const { store } = this.#tree;
    const ref = store.findPath(path);
    return ref === noZnode ? anyStat : readStat(store, ref);
  }
}
