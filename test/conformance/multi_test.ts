/**
 * multi and multiRead.
 *
 * @see apache/zookeeper MultiOperationRecord.java, MultiResponse.java, PrepRequestProcessor.java (multi),
 *   FinalRequestProcessor.java (multi, multiRead), DataTree.java (processTxn of multi)
 */
import { expect } from "bun:test";
import { opcode, perms } from "../wire/codes.ts";
import { bodies, ByteWriter, concat, openAcl, subOps } from "../wire/frames.ts";
import { conform, flavor, name, names } from "./harness.ts";

/** Such a server cannot apply a part of type create2 either, so Zoon writes none: see every_write_test.ts. */
const oldCreate2 = "create2 in a multi answered with type 1 before 3.7.2, 3.8.2 and 3.9.0";

conform("a multi happens as a whole under one zxid, each operation seeing those before it", async (t) => {
  const reply = await t.c.multi([
    subOps.create(t.at("a"), "1"),
    subOps.create(t.at("a/b"), "2"),
    subOps.setData(t.at("a"), "3", 0),
    subOps.check(t.at("a"), 1),
    subOps.delete(t.at("a/b"), 0),
  ]);
  const entries = reply.body.entries;
  expect(entries.map((entry) => [entry.type, entry.err])).toEqual([[1, 0], [1, 0], [5, 0], [13, 0], [2, 0]]);
  expect([entries[0].path, entries[1].path]).toEqual([t.at("a"), t.at("a/b")]);
  const { stat } = (await t.c.getData(t.at("a"))).body;
  expect(stat).toMatchObject({
    czxid: reply.zxid,
    mzxid: reply.zxid,
    pzxid: reply.zxid,
    version: 1,
    cversion: 2,
  });
  expect(stat.mtime).toBe(stat.ctime);
});

conform("the Stats in a multi's answer are as of their operation", async (t) => {
  const { entries } = (await t.c.multi([
    subOps.create(t.at("a"), "1"),
    subOps.setData(t.at("a"), "22"),
    subOps.create(t.at("a/b")),
    subOps.setData(t.at("a"), "333"),
  ])).body;
  expect(entries[1].stat).toMatchObject({ version: 1, dataLength: 2, numChildren: 0, cversion: 0 });
  expect(entries[3].stat).toMatchObject({ version: 2, dataLength: 3, numChildren: 1, cversion: 1 });
});

conform("the Stat that create2 answers in a multi is as of its operation", async (t) => {
  const { entries } = (await t.c.multi([
    subOps.create2(t.at("a"), "1"),
    subOps.setData(t.at("a"), "22"),
    subOps.create(t.at("a/b")),
  ])).body;
  expect(entries[0].stat).toMatchObject({ version: 0, dataLength: 1, numChildren: 0, cversion: 0 });
}, { except: { "apache-3.8": oldCreate2 } });

conform(
  "a failed multi has header error 0, and result codes 0 before the failed step, its error, and -2 after it",
  async (t) => {
    const reply = await t.c.multi([
      subOps.create(t.at("a")),
      subOps.check(t.root, 0),
      subOps.delete(t.at("none")),
      subOps.create(t.at("b")),
      subOps.setData(t.at("none"), ""),
    ]);
    expect(reply.err).toBe(0);
    expect(reply.body.entries).toEqual([
      { type: -1, err: 0 },
      { type: -1, err: 0 },
      { type: -1, err: -101 },
      { type: -1, err: -2 },
      { type: -1, err: -2 },
    ]);
    expect((await t.c.getChildren(t.root)).body.children).toEqual([]);
  },
);

conform("a failed multi leaves no trace in versions, counters or sequence numbers", async (t) => {
  await t.c.multi([
    subOps.create(t.at("s"), "", openAcl, 2),
    subOps.setData(t.root, "x"),
    subOps.create(t.at("e"), "", openAcl, 1),
    subOps.check(t.root, 99),
  ]);
  expect((await t.c.exists(t.root)).body.stat).toMatchObject({ version: 0, cversion: 0, numChildren: 0 });
  expect((await t.c.getEphemerals(t.root)).body.paths).toEqual([]);
  expect((await t.c.create(t.at("s"), { flags: 2 })).body.path).toBe(t.at("s0000000000"));
});

conform(
  "a multi answers create with type 1, and create2, createContainer and createTTL with type 15 and a Stat",
  async (t) => {
    const { entries } = (await t.c.multi([
      subOps.create(t.at("a")),
      subOps.create2(t.at("b")),
      subOps.createContainer(t.at("c")),
      subOps.createTTL(t.at("d"), 100_000n),
      subOps.create(t.at("s"), "", openAcl, 2),
    ])).body;
    expect(entries.map((entry) => [entry.type, entry.path, entry.stat !== undefined])).toEqual([
      [1, t.at("a"), false],
      [15, t.at("b"), true],
      [15, t.at("c"), true],
      [15, t.at("d"), true],
      [1, t.at("s0000000004"), false],
    ]);
  },
  {
    needsPrepared: true,
    except: { "apache-3.8": oldCreate2 },
  },
);

conform(
  "request and reply of a multi end in the header -1, true, -1; a request without it is undecodable",
  async (t) => {
    const whole = bodies.multi([subOps.create(t.at("a"))]);
    expect(await name(t.c.raw(opcode.multi, whole.slice(0, -9)))).toBe("MARSHALLINGERROR");
    expect(await name(t.c.exists(t.at("a")))).toBe("NONODE");
    const reply = await t.c.raw(opcode.multi, whole);
    expect([...reply.rest.slice(-9)]).toEqual([255, 255, 255, 255, 1, 255, 255, 255, 255]);
    // Bytes after the terminator are ignored.
    const trailing = await t.c.raw(
      opcode.multi,
      concat(bodies.multi([subOps.create(t.at("b"))]), Uint8Array.of(1, 2, 3)),
    );
    expect(trailing.name).toBe("OK");
  },
);

conform("an empty multi is legal, consumes a zxid and answers the terminator alone", async (t) => {
  const before = (await t.c.ping()).zxid;
  const reply = await t.c.multi([]);
  expect([reply.name, reply.body.entries, reply.zxid]).toEqual(["OK", [], before + 1n]);
  expect((await t.c.multiRead([])).body.entries).toEqual([]);
});

conform("a failed multi consumes one zxid", async (t) => {
  const before = (await t.c.ping()).zxid;
  const reply = await t.c.multi([subOps.create(t.at("a")), subOps.create(t.at("a"))]);
  expect(names(reply.body.entries)).toEqual(["OK", "NODEEXISTS"]);
  expect(reply.zxid).toBe(before + 1n);
});

const undecodable: [string, (root: string) => Uint8Array][] = [
  ["a read in a write multi", (root) => bodies.multi([subOps.create(`${root}/a`), subOps.getData(root)])],
  [
    "an unknown operation",
    (root) =>
      bodies.multi([subOps.create(`${root}/a`), { type: opcode.exists, body: bodies.exists(root, false) }]),
  ],
  ["a null path", () => bodies.multi([subOps.create(null)])],
  ["a null ACL", (root) => bodies.multi([subOps.create(`${root}/a`, "", null)])],
  ["a delete of a null path", () => bodies.multi([subOps.delete(null)])],
  [
    "a cut body",
    (root) => bodies.multi([subOps.create(`${root}/a`), { type: opcode.delete, body: Uint8Array.of(0, 0) }]),
  ],
];
for (const [what, bodyOf] of undecodable) {
  conform(`a multi with ${what} is MARSHALLINGERROR as a whole`, async (t) => {
    const reply = await t.c.raw(opcode.multi, bodyOf(t.root));
    expect(reply.name).toBe("MARSHALLINGERROR");
    // 3.8 adds an empty multi reply after some of these errors. Clients must not read it.
    if (flavor !== "apache-3.8") expect(reply.rest.length).toBe(0);
    expect(await name(t.c.exists(t.at("a")))).toBe("NONODE");
  }, {
    except: what === "a null ACL" ? { "apache-3.8": "a null ACL in a multi was the sub-error -114" } : {},
  });
}

for (const [what, flags] of [["unknown flags", 9], ["TTL flags", 5]] as const) {
  conform(`a multi with a create of ${what} is MARSHALLINGERROR as a whole`, async (t) => {
    const ops = [subOps.create(t.at("a")), subOps.create(t.at("b"), "", openAcl, flags)];
    expect(await name(t.c.multi(ops))).toBe("MARSHALLINGERROR");
    expect((await t.c.getChildren(t.root)).body.children).toEqual([]);
  }, { except: { "apache-3.8": "bad create flags were the sub-error -8 before 3.7.2, 3.8.2 and 3.9.0" } });
}

conform("createTTL inside a multi with flags that are not TTL's is a plain create", async (t) => {
  const { entries } = (await t.c.multi([subOps.createTTL(t.at("a"), 5_000n, 0)])).body;
  expect(names(entries)).toEqual(["OK"]);
  expect((await t.c.exists(t.at("a"))).body.stat.ephemeralOwner).toBe(0n);
}, { except: { "apache-3.8": "its sub-error is -8" } });

conform("ephemerals and sequences work inside a multi", async (t) => {
  const { entries } = (await t.c.multi([
    subOps.create(t.at("s"), "", openAcl, 3),
    subOps.create(t.at("s"), "", openAcl, 2),
    subOps.create(t.at("e"), "", openAcl, 1),
  ])).body;
  expect(entries.map((entry) => entry.path)).toEqual([t.at("s0000000000"), t.at("s0000000001"), t.at("e")]);
  expect((await t.c.getEphemerals(t.root)).body.paths.sort()).toEqual([t.at("e"), t.at("s0000000000")]);
  expect(names((await t.c.multi([subOps.create(t.at("e/kid"))])).body.entries)).toEqual([
    "NOCHILDRENFOREPHEMERALS",
  ]);
});

conform("a multi may delete and create a znode again", async (t) => {
  await t.c.create(t.at("a"), { data: "old" });
  const { entries } = (await t.c.multi([
    subOps.delete(t.at("a")),
    subOps.create(t.at("a"), "new"),
    subOps.setData(t.at("a"), "newer", 0),
  ])).body;
  expect(names(entries)).toEqual(["OK", "OK", "OK"]);
  expect((await t.c.getData(t.at("a"))).body).toMatchObject({ text: "newer", stat: { version: 1 } });
});

conform("the rest of a multi is prepared against what its earlier operations left", async (t) => {
  await t.c.create(t.at("p"));
  await t.c.create(t.at("p/kid"));
  expect(names((await t.c.multi([subOps.delete(t.at("p/kid")), subOps.delete(t.at("p"))])).body.entries))
    .toEqual(["OK", "OK"]);
  expect(
    names(
      (await t.c.multi([subOps.create(t.at("p")), subOps.create(t.at("p/a")), subOps.delete(t.at("p"))])).body
        .entries,
    ),
  )
    .toEqual(["OK", "OK", "NOTEMPTY"]);
  expect(await name(t.c.exists(t.at("p")))).toBe("NONODE");
});

conform("writes pipelined behind a failing multi see none of it", async (t) => {
  const replies = await Promise.all([
    t.c.multi([subOps.create(t.at("a")), subOps.check(t.root, 50)]),
    t.c.create(t.at("a")),
    t.c.multi([subOps.create(t.at("b")), subOps.delete(t.at("a"))]),
    t.c.create(t.at("a/c")),
    t.c.create(t.at("b")),
  ]);
  expect(replies.map((reply) => reply.name)).toEqual(["OK", "OK", "OK", "NONODE", "NODEEXISTS"]);
});

conform("a permission that lacks fails its operation of a multi alone", async (t) => {
  await t.c.create(t.at("locked"), {
    acl: [{ perms: perms.all & ~perms.write, scheme: "world", id: "anyone" }],
  });
  const { entries } =
    (await t.c.multi([subOps.setData(t.root, "x"), subOps.setData(t.at("locked"), "x")])).body;
  expect(names(entries)).toEqual(["OK", "NOAUTH"]);
  expect((await t.c.getData(t.root)).body.stat.version).toBe(0);
});

conform("a multi of a thousand creates works", async (t) => {
  const { entries } =
    (await t.c.multi(Array.from({ length: 1_000 }, (_, i) => subOps.create(t.at(`n${i}`))))).body;
  expect(entries.length).toBe(1_000);
  expect((await t.c.exists(t.root)).body.stat).toMatchObject({ cversion: 1_000, numChildren: 1_000 });
  await t.c.multi(Array.from({ length: 1_000 }, (_, i) => subOps.delete(t.at(`n${i}`))));
});

conform("multiRead drops watch flags and fails entry by entry", async (t) => {
  await t.c.create(t.at("a"), { data: "x" });
  const reply = await t.c.multiRead([
    subOps.getData(t.at("a"), true),
    subOps.getData(t.at("none"), true),
    subOps.getChildren(t.root, true),
    subOps.getChildren(t.at("none")),
  ]);
  const { entries } = reply.body;
  expect(entries.map((entry) => [entry.type, entry.err])).toEqual([[4, 0], [-1, -101], [8, 0], [-1, -101]]);
  expect(new TextDecoder().decode(entries[0].data ?? undefined)).toBe("x");
  expect(entries[0].stat).toEqual((await t.c.exists(t.at("a"))).body.stat);
  expect(entries[2].children).toEqual(["a"]);
  await t.c.setData(t.at("a"), "y");
  await t.c.create(t.at("b"));
  expect(await t.events()).toEqual([]);
});

conform("multiRead keeps null data null and asks for READ entry by entry", async (t) => {
  await t.c.create(t.at("null"), { data: null });
  await t.c.create(t.at("hidden"), {
    acl: [{ perms: perms.all & ~perms.read, scheme: "world", id: "anyone" }],
  });
  const { entries } = (await t.c.multiRead([
    subOps.getData(t.at("null")),
    subOps.getData(t.at("hidden")),
    subOps.getChildren(t.at("hidden")),
  ])).body;
  expect(names(entries)).toEqual(["OK", "NOAUTH", "NOAUTH"]);
  expect(entries[0].data).toBeNull();
});

conform("a multiRead consumes no zxid", async (t) => {
  const before = (await t.c.ping()).zxid;
  expect((await t.c.multiRead([subOps.getData(t.root)])).zxid).toBe(before);
});

conform("a multiRead with anything but getData and getChildren is MARSHALLINGERROR", async (t) => {
  for (
    const op of [subOps.create(t.at("a")), subOps.check(t.root, 0), {
      type: opcode.exists,
      body: bodies.exists(t.root, false),
    }]
  ) {
    expect(await name(t.c.multiRead([subOps.getData(t.root), op]))).toBe("MARSHALLINGERROR");
  }
  expect(await name(t.c.exists(t.at("a")))).toBe("NONODE");
});

conform("a multi header with done set ends the list, whatever else it says", async (t) => {
  const body = concat(
    new ByteWriter().int(opcode.create).bool(false).int(0).bytes(),
    subOps.create(t.at("a")).body,
    new ByteWriter().int(opcode.delete).bool(true).int(7).bytes(),
  );
  expect(await name(t.c.raw(opcode.multi, body))).toBe("OK");
  expect(await name(t.c.exists(t.at("a")))).toBe("OK");
});
