import { expect, test } from "bun:test";
import { findMember } from "../../../src/quorum/membership.ts";
import { withOnlyMember } from "../../../src/quorum/only_member.ts";
import { load } from "../../kit/config/load_config.ts";

const settings = "dataDir=/data\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n# mine\nreconfigEnabled=true\n";
const servers = ["server.1=zk1:2888:3888", "server.2=zk2:2888:3888", "server.3=zk3:2888:3888:observer"];

test.each([
  ["a voter", 1, `${settings}${servers.join("\n")}`],
  ["an observer", 3, `${settings}peerType=observer\n${servers.join("\n")}`],
  ["a server in a group", 1, `${settings}${servers.join("\n")}\ngroup.1=1:2\nweight.1=1\nweight.2=1`],
])("%s becomes the only member, with a vote, and keeps all other settings", (_, serverId, cfg) => {
  const before = load({ cfg, serverId }).config;
  const after = withOnlyMember(cfg, findMember(before.ensemble!.membership, serverId)!);
  expect(after).toStartWith(settings);
  const { config } = load({ cfg: after, serverId });
  expect(config.ensemble).toMatchObject({
    reconfigEnabled: true,
    membership: { servers: [{ id: serverId, observer: false }], groups: undefined },
  });
});

test("a dynamic file counts no more", () => {
  const cfg = `${settings}dynamicConfigFile=/conf/zoo.cfg.dynamic.100000000\n`;
  const address = { host: "zk1", quorumPort: 2888, electionPort: 3888 };
  const client = { host: "", port: 2181 };
  const after = withOnlyMember(cfg, { id: 1, addresses: [address], observer: false, client });
  expect(after).toBe(
    `${settings}server.1=zk1:2888:3888:participant;0.0.0.0:2181\nstandaloneEnabled=false\n`,
  );
});
