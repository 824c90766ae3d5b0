import { expect, test } from "bun:test";
import { resolveMembers } from "../../../../cli/console/members.ts";

const resolve = (host: string) => Promise.resolve(host === "zk1" ? ["10.0.0.1"] : []);
const config = `server.1=10.0.0.1:2888:3888:participant;0.0.0.0:2181
server.2=10.0.0.2:2888:3888:participant;2182
server.3=10.0.0.3:2888:3888:participant
server.4=10.0.0.4:2888:3888:observer;10.1.0.4:2181
version=100000000`;

test("members are found by one of them, under whatever name", async () => {
  const named = [{ host: "zk1", port: 2181 }];
  const { members, quorum } = await resolveMembers(config, named, resolve);
  expect(members.map(({ address: { host, port }, part }) => `${host}:${port} ${part}`)).toEqual([
    "zk1:2181 voter",
    "10.0.0.2:2182 voter",
    "10.0.0.3:2181 voter",
    "10.1.0.4:2181 observer",
  ]);
  expect(quorum).toEqual({ voters: 3, needed: 2 });
});

test("a named server stays, whether it is a member or not", async () => {
  const named = [{ host: "10.9.9.9", port: 2181 }];
  expect((await resolveMembers("", named, resolve)).members).toEqual([{ address: named[0], part: null }]);
  expect((await resolveMembers(config, named, resolve)).members[0]).toEqual({
    address: named[0],
    part: null,
  });
});

test("with weights no number of voters tells the quorum", async () => {
  const weighted = config.replace("version", "group.1=1:2:3\nweight.1=2\nversion");
  expect((await resolveMembers(weighted, [{ host: "zk1", port: 2181 }], resolve)).quorum).toBe(null);
});

test.each(["0.0.0.0", "[::]"])("a server that lists itself as %s appears once", async (wildcard) => {
  const named = ["10.0.0.2", "zk1"].map((host) => ({ host, port: 2181 }));
  const own = `server.1=${wildcard}:2888:3888;2181\nserver.2=10.0.0.2:2888:3888;2181\nversion=0`;
  expect((await resolveMembers(own, named, resolve)).members)
    .toEqual(named.map((address) => ({ address, part: "voter" })));
});
