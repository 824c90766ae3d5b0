import {
  ErrorCode,
  type NodeAcl,
  type NodeChildren,
  type NodeContent,
  NoNodeError,
  type RawReply,
  type Stat,
  UnimplementedError,
  type ZooKeeper,
} from "../../../mod.ts";
import { ReadContent } from "../../../src/client/znode_content.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { kindFolder } from "../../../src/protocol/create_mode.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { nodeName } from "../../../src/protocol/path.ts";
import { decodeStat, emptyStat, encodeStat } from "../../../src/protocol/stat.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { noZnode, type ZnodeRef } from "../../../src/tree/znode_store.ts";
import { readZnodeContent } from "../../lib/subtrees/tree_znodes.ts";

/** The part of a client that reads znodes. */
type Reads = Pick<
  ZooKeeper,
  | "chroot"
  | "exists"
  | "getData"
  | "getChildren"
  | "getAcl"
  | "getAllChildrenNumber"
  | "multiRead"
  | "onState"
  | "rawRequest"
  | "sync"
>;

/** @returns A read-only client backed by a tree that was loaded from files. */
export function makePastClient(tree: DataTree): ZooKeeper {
  return new PastClient(tree) as Reads as ZooKeeper;
}

class PastClient implements Reads {
  readonly chroot = "";
  readonly #tree: DataTree;
  readonly #writer = new JuteWriter();

  constructor(tree: DataTree) {
    this.#tree = tree;
  }

  exists(path: string): Promise<Stat | null> {
    const ref = this.#tree.store.findPath(path);
    return Promise.resolve(ref === noZnode ? null : this.#readStat(ref));
  }

  async getData(path: string): Promise<NodeContent> {
    const ref = await this.#find("getData", path);
    return new ReadContent(this.#tree.store.copyDataOf(ref), this.#readStat(ref), path);
  }

  async getChildren(path: string): Promise<NodeChildren> {
    const { store } = this.#tree;
    const ref = await this.#find("getChildren", path);
    const children: string[] = [];
    for (let child = store.firstChildOf(ref); child !== noZnode; child = store.nextSiblingOf(child)) {
      children.push(nodeName(store.pathOf(child)));
    }
    return { children, stat: this.#readStat(ref) };
  }

  async getAcl(path: string): Promise<NodeAcl> {
    const ref = await this.#find("getAcl", path);
    return { acl: [...this.#tree.acls.get(this.#tree.store.aclKeyOf(ref))], stat: this.#readStat(ref) };
  }

  async getAllChildrenNumber(path: string): Promise<number> {
    return this.#tree.countDescendants(await this.#find("getAllChildrenNumber", path));
  }

  sync(): Promise<void> {
    return Promise.resolve();
  }

  onState(): () => void {
    return () => {};
  }

  multiRead(): Promise<never> {
    return rejectUnimplemented("multiRead");
  }

  /** Answers only the request for a znode's kind, as a server would. */
  async rawRequest(opCode: number, body: Uint8Array): Promise<RawReply> {
    const path = opCode === OpCode.getData ? new JuteReader(body).string() ?? "" : "";
    if (!path.startsWith(kindFolder)) return await rejectUnimplemented("rawRequest");
    const ref = await this.#find("getData", path.slice(kindFolder.length));
    const kind = readZnodeContent(this.#tree, ref, "")?.kind ?? "ephemeral";
    this.#writer.reset(4096);
    this.#writer.string(typeof kind === "string" ? kind : `ttl ${kind.ttlMs}`);
    encodeStat(this.#writer, emptyStat);
    return { zxid: this.#tree.lastProcessedZxid, body: this.#writer.copy() };
  }

  #find(op: string, path: string): Promise<ZnodeRef> {
    const ref = this.#tree.store.findPath(path);
    return ref === noZnode
      ? Promise.reject(new NoNodeError(ErrorCode.noNode, { op, path }))
      : Promise.resolve(ref);
  }

  #readStat(ref: ZnodeRef): Stat {
    this.#writer.reset(4096);
    this.#tree.store.writeStat(ref, this.#writer);
    return decodeStat(new JuteReader(this.#writer.bytes, 0, this.#writer.length));
  }
}

function rejectUnimplemented(op: string): Promise<never> {
  return Promise.reject(new UnimplementedError(ErrorCode.unimplemented, { op, path: null }));
}
