import { describe, expect, test } from "bun:test";
import type { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { type Acl, Perms } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import {
  ChildKind,
  encodeFilteredList,
  encodeListWithStatAndData,
  encodePathAndLimit,
} from "../../../src/protocol/keeper_requests.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { decodeStat, emptyStat } from "../../../src/protocol/stat.ts";
import { EventType } from "../../../src/protocol/watch_event.ts";
import { type BenchClient, HubBench } from "../../kit/serving/hub_bench.ts";
import {
  createBody,
  multiBody,
  pathAndVersion,
  readBody,
  setAclBody,
  setDataBody,
} from "../../kit/serving/request_bodies.ts";

type Body = (body: JuteWriter) => void;

const features = "/keeper/feature_flags";
const ada = "ada:secret";
const nobody: readonly Acl[] = [{ perms: Perms.read, scheme: "digest", id: "ada:nobodyhasthishash" }];

let xid = 0;
/** Sends a request. @returns The reply's error, and its body. */
function ask(
  bench: HubBench,
  client: BenchClient,
  code: number,
  write: Body,
): { error: number; body: JuteReader } {
  client.request(++xid, code, write);
  bench.settle();
  const reply = client.take().find((one) => one.xid === xid)!;
  return { error: reply.error, body: reply.body };
}

/** A session that begins as ClickHouse's do. */
function clickHouse(bench: HubBench): BenchClient {
  const client = bench.session();
  expect(ask(bench, client, OpCode.getData, readBody(features)).error).toBe(0);
  return client;
}

function create(bench: HubBench, client: BenchClient, path: string, flags = 0, acl?: readonly Acl[]): void {
  const data = `data of ${path}`;
  expect(ask(bench, client, OpCode.create, createBody(path, flags, acl, data)).error).toBe(0);
}

const names = (body: JuteReader) => body.vector((reader) => reader.string())!;
const texts = (body: JuteReader) => body.vector((reader) => new TextDecoder().decode(reader.buffer()!))!;
const stats = (body: JuteReader) => body.vector(decodeStat)!;

describe("the znodes that a server makes up for ClickHouse", () => {
  const read = (bench: HubBench, path: string) => {
    const { error, body } = ask(bench, bench.session(), OpCode.getData, readBody(path));
    return error === 0 ? { data: body.buffer()!.slice(), stat: decodeStat(body) } : error;
  };

  test("tell features, limits and the zone; their Stat is empty", () => {
    const bench = new HubBench([
      "availabilityZone=eu-1a",
      "jute.maxbuffer=2000000",
      "extendedTypesEnabled=true",
    ]);
    const text = (value: string) => ({ data: new TextEncoder().encode(value), stat: emptyStat });
    expect(read(bench, "/keeper/api_version")).toEqual(text("2"));
    expect(read(bench, "/keeper/max_request_size")).toEqual(text("2000000"));
    expect(read(bench, "/keeper/availability_zone")).toEqual(text("eu-1a"));
    const flags = read(bench, features) as { data: Uint8Array };
    const listed = bench.ask("ftfl").trim().split("\n").map((line) => line.split("\t")[1]).join("");
    expect(Array.from(flags.data, (byte) => byte.toString(2).padStart(8, "0")).join("")).toBe(
      listed.padEnd(16, "0"),
    );
    expect(read(new HubBench(), "/keeper/availability_zone")).toBe(ErrorCode.noNode);
    expect(read(bench, "/keeper/else")).toBe(ErrorCode.noNode);
  });

  test("the members are listed as ClickHouse Keeper lists them", () => {
    const bench = new HubBench();
    const line =
      "server.1=a:2888:3888:participant;0.0.0.0:2181\nserver.2=[::1]:2888:3888:observer\nversion=100000000";
    bench.tree.setConfigData(line, 0x100000000, 0);
    const { data } = read(bench, "/keeper/config") as { data: Uint8Array };
    expect(new TextDecoder().decode(data)).toBe(
      "server.1=a:2888;participant;1\nserver.2=[::1]:2888;learner;1",
    );
  });

  test("can be read whatever the ACL of the root is, and are not listed", () => {
    const bench = new HubBench();
    const client = bench.session();
    expect(names(ask(bench, client, OpCode.getChildren, readBody("/")).body)).toEqual(["zookeeper"]);
    expect(ask(bench, client, OpCode.setACL, setAclBody("/", nobody)).error).toBe(0);
    expect(ask(bench, client, OpCode.getChildren, readBody("/")).error).toBe(ErrorCode.noAuth);
    expect(ask(bench, client, OpCode.getData, readBody(features)).error).toBe(0);
    expect(decodeStat(ask(bench, client, OpCode.exists, readBody(features)).body)).toEqual(emptyStat);
  });

  test("cannot be written, even where the parent exists", () => {
    const bench = new HubBench();
    const client = bench.session();
    const writes: [number, Body][] = [
      [OpCode.create, createBody(features)],
      [OpCode.setData, setDataBody(features, "x")],
      [OpCode.setACL, setAclBody(features, nobody)],
      [OpCode.delete, pathAndVersion(features)],
    ];
    for (let round = 0; round < 2; round++) {
      for (const [code, body] of writes) {
        expect(ask(bench, client, code, body).error, String(code)).toBe(ErrorCode.badArguments);
      }
      if (round === 0) create(bench, client, "/keeper");
    }
    create(bench, client, "/keeper/config");
    expect(ask(bench, client, OpCode.delete, pathAndVersion("/keeper/config")).error).toBe(0);
    expect(ask(bench, client, OpCode.delete, pathAndVersion("/keeper/other")).error).toBe(ErrorCode.noNode);
  });

  test("a client that reconnects is not told that they were deleted", () => {
    const bench = new HubBench();
    const client = bench.session();
    client.request(Xid.setWatches, OpCode.setWatches, (body) => {
      body.longNumber(1);
      body.vector([features, "/gone"], (writer, path) => writer.string(path));
      body.vector([], () => {});
      body.vector([], () => {});
    });
    bench.settle();
    const events = client.take().filter((one) => one.xid === Xid.notification);
    expect(events.map(({ body }) => [body.int(), body.int(), body.string()])).toEqual([
      [EventType.nodeDeleted, 3, "/gone"],
    ]);
  });

  test("stored ones, as in a tree copied from ClickHouse Keeper, are shown to all but ClickHouse, and can be deleted", () => {
    const bench = new HubBench();
    const client = bench.session();
    create(bench, client, "/keeper");
    create(bench, client, "/keeper/config");
    // No request can do this any more.
    const { tree } = bench;
    const path = new TextEncoder().encode(features);
    tree.store.insert(
      tree.store.findPath("/keeper"),
      path,
      0,
      path.length,
      path,
      0,
      7,
      -1,
      new Uint8Array(60),
      0,
    );
    const dataFor = (reader: BenchClient, at: string) =>
      new TextDecoder("latin1").decode(ask(bench, reader, OpCode.getData, readBody(at)).body.buffer()!);
    expect(dataFor(client, features)).toBe("/keeper");
    expect(dataFor(client, "/keeper/config")).toBe("data of /keeper/config");
    const house = bench.session();
    expect(dataFor(house, features)).not.toBe("/keeper");
    expect(dataFor(house, features)).not.toBe("/keeper");
    expect(dataFor(house, "/keeper/config")).toBe("data of /keeper/config");
    expect(ask(bench, client, OpCode.setData, setDataBody(features, "new")).error).toBe(0);
    expect(ask(bench, client, OpCode.delete, pathAndVersion(features)).error).toBe(0);
  });
});

describe("filtered lists", () => {
  function family(): { bench: HubBench; client: BenchClient } {
    const bench = new HubBench();
    const client = bench.session();
    create(bench, client, "/p");
    create(bench, client, "/p/lasting");
    create(bench, client, "/p/passing", 1);
    return { bench, client };
  }

  test("select children by kind, and add the parent's Stat", () => {
    const { bench, client } = family();
    const list = (kind: ChildKind) => {
      const { body } = ask(
        bench,
        client,
        OpCode.filteredList,
        (writer) => encodeFilteredList(writer, "/p", false, kind),
      );
      const found = names(body).sort();
      expect(decodeStat(body).numChildren).toBe(2);
      expect(body.remaining).toBe(0);
      return found;
    };
    expect(list(ChildKind.all)).toEqual(["lasting", "passing"]);
    expect(list(ChildKind.persistent)).toEqual(["lasting"]);
    expect(list(ChildKind.ephemeral)).toEqual(["passing"]);
  });

  test("give Stat and data of each child in the order of the names, if they are asked for", () => {
    const { bench, client } = family();
    for (
      const fields of [
        { stats: true, data: true },
        { stats: false, data: true },
        { stats: false, data: false },
      ]
    ) {
      const { body } = ask(bench, client, OpCode.listWithStatAndData, (writer) => {
        encodeListWithStatAndData(writer, "/p", false, ChildKind.all, fields);
      });
      const found = names(body);
      expect(found.toSorted()).toEqual(["lasting", "passing"]);
      expect(decodeStat(body).numChildren).toBe(2);
      expect(stats(body).map(({ ephemeralOwner }) => ephemeralOwner !== 0n)).toEqual(
        fields.stats ? found.map((name) => name === "passing") : [],
      );
      expect(texts(body)).toEqual(fields.data ? found.map((name) => `data of /p/${name}`) : []);
      expect(body.remaining).toBe(0);
    }
  });

  test("do not count for the largest reply, since Apache's clients cannot ask for them", () => {
    const { bench, client } = family();
    const { clientResponseSize } = bench.metrics;
    const before = clientResponseSize.maximum;
    const { body } = ask(bench, client, OpCode.listWithStatAndData, (writer) => {
      encodeListWithStatAndData(writer, "/p", false, ChildKind.all, { stats: true, data: true });
    });
    expect(body.remaining).toBeGreaterThan(before);
    expect(clientResponseSize.maximum).toBe(before);
    ask(bench, client, OpCode.getChildren2, readBody("/p"));
    expect(clientResponseSize.maximum).toBeGreaterThan(before);
  });

  test("need READ for every child, unless they only name them", () => {
    const { bench, client } = family();
    create(bench, client, "/p/secret", 0, nobody);
    const list = (kind: ChildKind, stats: boolean) =>
      ask(bench, client, OpCode.listWithStatAndData, (writer) => {
        encodeListWithStatAndData(writer, "/p", true, kind, { stats, data: false });
      }).error;
    expect(list(ChildKind.ephemeral, false)).toBe(ErrorCode.noAuth);
    expect(list(ChildKind.all, true)).toBe(ErrorCode.noAuth);
    expect(bench.watches.watchCount).toBe(0);
    expect(list(ChildKind.all, false)).toBe(0);
    expect(bench.watches.watchCount).toBe(1);
  });

  test("set a watch of the children that fires once", () => {
    const { bench, client } = family();
    ask(
      bench,
      client,
      OpCode.filteredList,
      (writer) => encodeFilteredList(writer, "/p", true, ChildKind.persistent),
    );
    create(bench, bench.session(), "/p/more");
    create(bench, bench.session(), "/p/evenMore");
    expect(client.take().map(({ body }) => [body.int(), body.int(), body.string()])).toEqual([
      [EventType.nodeChildrenChanged, 3, "/p"],
    ]);
  });

  test("a missing znode, an unknown kind and a cut request are errors", () => {
    const { bench, client } = family();
    const list = (write: Body) => ask(bench, client, OpCode.filteredList, write).error;
    expect(list((writer) => encodeFilteredList(writer, "/none", true, ChildKind.all))).toBe(ErrorCode.noNode);
    expect(list((writer) => encodeFilteredList(writer, "/p", true, 3 as ChildKind))).toBe(
      ErrorCode.marshallingError,
    );
    expect(list(readBody("/p", true))).toBe(ErrorCode.marshallingError);
    expect(bench.watches.watchCount).toBe(0);
  });
});

describe("getChildrenRecursive", () => {
  const list = (bench: HubBench, client: BenchClient, path: string, limit: number) => {
    const { error, body } = ask(bench, client, OpCode.getChildrenRecursive, (writer) => {
      encodePathAndLimit(writer, path, limit);
    });
    return error === 0 ? names(body) : error;
  };

  test("lists a subtree level by level up to the limit, without its top and what may not be read", () => {
    const bench = new HubBench();
    const client = bench.session();
    for (const path of ["/p", "/p/a", "/p/a/x", "/p/a/x/y", "/p/b"]) create(bench, client, path);
    create(bench, client, "/p/secret", 0, nobody);
    const all = list(bench, client, "/p", 0xffffffff) as string[];
    expect(all.slice(0, 2).sort()).toEqual(["/p/a", "/p/b"]);
    expect(all.slice(2)).toEqual(["/p/a/x", "/p/a/x/y"]);
    expect(list(bench, client, "/p", 3)).toEqual(all.slice(0, 3));
    expect(list(bench, client, "/p", 0)).toEqual([]);
    expect(list(bench, client, "/none", 1)).toBe(ErrorCode.noNode);
    expect(list(bench, client, "/p/secret", 1)).toBe(ErrorCode.noAuth);
    expect(list(bench, client, "/", 1)).toHaveLength(1);
  });
});

describe("multiRead", () => {
  const parts = multiBody(
    [OpCode.getData, readBody("/p")],
    [OpCode.getData, readBody("/none", true)],
    [OpCode.getChildren, readBody("/p", true)],
  );
  const header = (body: JuteReader) => [body.int(), body.bool(), body.int()];

  test("has failed parts without a body for ClickHouse, and with one for others", () => {
    const bench = new HubBench();
    const zookeeper = bench.session();
    create(bench, zookeeper, "/p");
    for (const client of [clickHouse(bench), zookeeper]) {
      const { body } = ask(bench, client, OpCode.multiRead, parts);
      expect(header(body)).toEqual([OpCode.getData, false, 0]);
      expect(texts1(body)).toBe("data of /p");
      decodeStat(body);
      if (client === zookeeper) expect([...header(body), body.int()]).toEqual([-1, false, -101, -101]);
      else expect(header(body)).toEqual([OpCode.getData, false, -101]);
      expect([...header(body), names(body)]).toEqual([OpCode.getChildren, false, 0, []]);
      expect(header(body)).toEqual([-1, true, -1]);
      expect(body.remaining).toBe(0);
      // ClickHouse's watch flags count.
      expect(bench.watches.watchCount).toBe(1);
    }
  });

  test("takes all that reads znodes from ClickHouse, and two operations from others", () => {
    const bench = new HubBench();
    const zookeeper = bench.session();
    create(bench, zookeeper, "/p");
    create(bench, zookeeper, "/p/a");
    const all: [number, Body][] = [
      [OpCode.exists, readBody("/p")],
      [OpCode.getChildren2, readBody("/p")],
      [OpCode.filteredList, (body) => encodeFilteredList(body, "/p", false, ChildKind.all)],
      [OpCode.listWithStatAndData, (body) => {
        encodeListWithStatAndData(body, "/p", false, ChildKind.all, { stats: true, data: true });
      }],
      [OpCode.getChildrenRecursive, (body) => encodePathAndLimit(body, "/p", 5)],
    ];
    for (const part of all) {
      expect(ask(bench, zookeeper, OpCode.multiRead, multiBody(part)).error).toBe(ErrorCode.marshallingError);
    }
    const { body } = ask(bench, clickHouse(bench), OpCode.multiRead, multiBody(...all));
    expect(header(body)[0]).toBe(OpCode.exists);
    decodeStat(body);
    for (const code of [OpCode.getChildren2, OpCode.filteredList, OpCode.listWithStatAndData]) {
      expect([header(body)[0], names(body)]).toEqual([code, ["a"]]);
      decodeStat(body);
    }
    expect([stats(body).length, texts(body)]).toEqual([1, ["data of /p/a"]]);
    expect([header(body)[0], names(body)]).toEqual([OpCode.getChildrenRecursive, ["/p/a"]]);
    expect(header(body)).toEqual([-1, true, -1]);
  });

  test("has ClickHouse's form only on connections that begin as ClickHouse's: a login may come before", () => {
    const isClickHouse = (bench: HubBench, client: BenchClient) =>
      ask(bench, client, OpCode.multiRead, multiBody([OpCode.exists, readBody("/")])).error === 0;
    const bench = new HubBench();
    const late = bench.session();
    ask(bench, late, OpCode.exists, readBody("/"));
    ask(bench, late, OpCode.getData, readBody(features));
    expect(isClickHouse(bench, late)).toBe(false);
    const loggedIn = bench.session();
    loggedIn.request(Xid.auth, OpCode.auth, (body) => {
      body.int(0);
      body.string("digest");
      body.buffer(new TextEncoder().encode(ada));
    });
    ask(bench, loggedIn, OpCode.getData, readBody("/keeper/api_version"));
    expect(isClickHouse(bench, loggedIn)).toBe(true);
  });
});

describe("a client that asks for a protocol of ClickHouse Keeper", () => {
  test.each([[10, 45], [11, 46], [12, 47]])(
    "is refused with a reply of version 0: version %d",
    (version, bytes) => {
      const bench = new HubBench();
      const client = bench.open();
      const request = new Uint8Array(4 + bytes);
      const view = new DataView(request.buffer);
      // ClickHouse counts 45 bytes, however many it sends.
      view.setInt32(0, 45);
      view.setInt32(4, version);
      client.sendRaw(request);
      bench.settle();
      const [reply] = client.takeFrames();
      expect(reply.toHex()).toBe("00".repeat(4 + 4 + 8) + "00000010" + "00".repeat(17));
      expect(client.ended).toBe(true);
      expect(bench.sessions.size).toBe(0);
    },
  );
});

function texts1(body: JuteReader): string {
  return new TextDecoder().decode(body.buffer()!);
}

describe("large requests of ClickHouse", () => {
  const reads = (count: number, path: string, watch = false) => (body: JuteWriter) =>
    multiBody(
      ...Array.from({ length: count }, (): [number, Body] => [OpCode.getData, readBody(path, watch)]),
    )(body);
  const withZnode = (bytes: number, settings: string[] = []) => {
    const bench = new HubBench(settings);
    const client = clickHouse(bench);
    expect(ask(bench, client, OpCode.create, createBody("/a", 0, undefined, "x".repeat(bytes))).error).toBe(
      0,
    );
    return { bench, client };
  };
  const resultsIn = (body: JuteReader) => {
    const lengths: number[] = [];
    for (; body.int() !== -1; decodeStat(body)) {
      body.skip(5);
      lengths.push(body.buffer()!.length);
    }
    return lengths;
  };

  test("a read may be larger than jute.maxbuffer, in whatever pieces it comes", () => {
    const { bench, client } = withZnode(3, ["jute.maxbuffer=2000"]);
    const frames = new JuteWriter();
    for (
      const [code, write] of [[OpCode.multiRead, reads(5000, "/a")], [OpCode.exists, readBody("/a")]] as const
    ) {
      const frame = new JuteWriter();
      frame.int(code);
      frame.int(code);
      write(frame);
      frames.buffer(frame.view());
    }
    for (const size of [3, 1000, frames.length]) {
      for (let at = 0; at < frames.length; at += size) client.sendRaw(frames.view().slice(at, at + size));
      bench.settle();
      const [read, exists] = client.take();
      expect(resultsIn(read.body)).toEqual(new Array(5000).fill(3));
      expect([exists.xid, bench.hub.memory.longReads]).toEqual([OpCode.exists, 0]);
    }
  });

  test("others are served between the portions of a reply, and an event of its watch comes after it", () => {
    const { bench, client } = withZnode(20_000);
    const other = bench.session();
    // The network takes nothing.
    client.unsentBytes = 5_000_000;
    client.request(7, OpCode.multiRead, reads(100, "/a", true));
    client.request(8, OpCode.exists, readBody("/a"));
    bench.settle();
    expect(bench.hub.memory.longReads).toBeGreaterThan(2_000_000);
    expect(ask(bench, other, OpCode.setData, setDataBody("/a", "y")).error).toBe(0);
    client.unsentBytes = 0;
    client.events.onDrain();
    bench.settle();
    const replies = client.take();
    expect(replies.map(({ xid }) => xid)).toEqual([7, Xid.notification, 8]);
    expect(resultsIn(replies[0].body)).toEqual(new Array(100).fill(20_000));
  });

  test("a long read that fills a whole time slice lets the next long read have its turn", () => {
    const { bench, client: slow } = withZnode(1);
    const next = clickHouse(bench);
    const { store } = bench.tree;
    const writeDataAndStat = store.writeDataAndStat.bind(store);
    store.writeDataAndStat = (ref, writer) => {
      bench.clock.nowMs += 0.01;
      writeDataAndStat(ref, writer);
    };
    slow.request(1, OpCode.multiRead, reads(20_000, "/a"));
    next.request(1, OpCode.multiRead, reads(1000, "/a"));
    for (let turn = 0; turn < 4; turn++) bench.endTurn();
    expect([slow, next].map((client) => client.take().length)).toEqual([0, 1]);
  });

  test("a long read sees the writes before it, and not those after it", () => {
    const { bench, client } = withZnode(1);
    client.request(1, OpCode.setData, setDataBody("/a", "22"));
    client.request(2, OpCode.multiRead, reads(5000, "/a"));
    client.request(3, OpCode.setData, setDataBody("/a", "333"));
    bench.settle();
    bench.settle();
    const replies = client.take();
    expect(replies.map(({ xid }) => xid)).toEqual([1, 2, 3]);
    expect(new Set(resultsIn(replies[1].body))).toEqual(new Set([2]));
  });

  test.each(["multiRead.maxOps=3000", "multiRead.maxResponseBytes=30000"])("a long read obeys %s", (line) => {
    const { bench, client } = withZnode(10, [line]);
    expect(ask(bench, client, OpCode.multiRead, reads(3001, "/a")).error).toBe(ErrorCode.badArguments);
    expect(ask(bench, client, OpCode.multiRead, reads(3000, "/a")).error).toBe(ErrorCode.ok);
    expect(bench.hub.memory.longReads).toBe(0);
  });

  test("a client that disconnects, or finds no room, leaves no memory taken", () => {
    const { bench, client } = withZnode(100_000, ["jute.maxbuffer=200000"]);
    const { memory } = bench.hub;
    memory.longReads = memory.bytesMaxOf("longReads") - 2_000_000;
    expect(ask(bench, client, OpCode.multiRead, reads(100, "/a")).error).toBe(ErrorCode.badArguments);
    client.sendRaw(Uint8Array.of(0, 9, 0, 0, 0, 0, 0, 1, 0, 0, 0, OpCode.multiRead, 0));
    client.end();
    expect(memory.longReads).toBe(memory.bytesMaxOf("longReads") - 2_000_000);
  });

  test("a write of /keeper/max_request_size succeeds; a larger one gets an error, and the session goes on", () => {
    const { bench, client } = withZnode(1);
    // xid, operation, path, length of the data, version
    const write = (bytes: number) => setDataBody("/a", "x".repeat(bytes - 22));
    expect(ask(bench, client, OpCode.setData, write(0xfffff)).error).toBe(0);
    expect(ask(bench, client, OpCode.setData, write(0xfffff + 1)).error).toBe(ErrorCode.badArguments);
    expect(ask(bench, client, OpCode.exists, readBody("/a")).error).toBe(0);
    const { error, body } = ask(bench, client, OpCode.multi, multiBody([OpCode.setData, write(0xfffff)]));
    expect([error, body.int(), body.bool(), body.int()]).toEqual([0, -1, false, ErrorCode.badArguments]);
    const zookeeper = bench.session();
    zookeeper.request(1, OpCode.setData, write(0xfffff + 1));
    expect(zookeeper.ended).toBe(true);
  });

  test("a key turns features off", () => {
    const bench = new HubBench(["keeper.disabledFeatures=MULTI_READ, try_remove"]);
    expect(bench.ask("ftfl")).toMatch(/filtered_list\t1\nmulti_read\t0\n[^]*try_remove\t0/);
    expect(ask(bench, bench.session(), OpCode.getData, readBody("/keeper/api_version")).body.string()).toBe(
      "1",
    );
  });
});
