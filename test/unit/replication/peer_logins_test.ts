import { afterEach, describe, expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import type { Logger } from "../../../src/base/log.ts";
import { seededRandom } from "../../../src/base/random.ts";
import type { QuorumSaslConfig } from "../../../src/config/quorum_sasl.ts";
import type { EnsembleConfig } from "../../../src/config/server_config.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import {
  decodeQuorumAuth,
  encodeQuorumAuth,
  QuorumAuthStatus,
} from "../../../src/protocol/sasl/quorum_auth_packet.ts";
import type { GssContext } from "../../../src/protocol/sasl/gssapi.ts";
import { PeerLogins } from "../../../src/replication/peer_logins.ts";
import type { ServingEnvironment } from "../../../src/server/environment.ts";
import { MemberNetwork } from "../../../src/server/member/member_network.ts";
import { emptyDisk } from "../../kit/storage/databases.ts";
import { bytes, handshake, openStation, portOf, text } from "../../kit/replication/election_station.ts";
import { makeEnvironment } from "../../kit/memory/server_environment.ts";
import { Raw, World } from "../../kit/memory/world.ts";

let world = new World();
afterEach(() => {
  expect(world.clock.uncaught).toEqual([]);
  world = new World();
});

const secured: QuorumSaslConfig = {
  logsIn: true,
  user: { username: "qp", password: "qpsecret" },
  demandsLogin: true,
  passwords: { qp: "qpsecret" },
  kerberos: undefined,
};
/** The three steps by which an ensemble turns logins on, and a server without them before. */
const steps: readonly (QuorumSaslConfig | undefined)[] = [
  undefined,
  { ...secured, logsIn: false, demandsLogin: false },
  { ...secured, demandsLogin: false },
  secured,
];
/** One side of an exchange by Kerberos in which each believes the other; `peer` is who that is. */
class Ticket implements GssContext {
  isEstablished = false;
  readonly peer: string;
  #steps = 0;

  constructor(peer: string) {
    this.peer = peer;
  }

  step(token: Uint8Array): Uint8Array {
    this.isEstablished = token.length > 0 || this.#steps++ > 0;
    return bytes(text(token) === "request" ? "proof" : text(token) === "proof" ? "" : "request");
  }

  wrap = (message: Uint8Array) => message;
  unwrap = (token: Uint8Array) => token;
  close(): void {}
}

const wrong = { ...secured, user: { username: "qp", password: "guess" } };

test("a packet is read back, whatever the chunks; anything else is told apart by its first bytes", () => {
  const packet = encodeQuorumAuth(QuorumAuthStatus.success, bytes("token"));
  expect(Buffer.from(packet).toString("hex")).toBe("5f2435013501edcc0000000100000005746f6b656e");
  for (let length = 0; length < packet.length; length++) {
    expect(decodeQuorumAuth(packet.slice(0, length))).toEqual({ kind: "more" });
  }
  const result = decodeQuorumAuth(new Uint8Array([...packet, 1]));
  expect(result).toEqual({ kind: "packet", status: 1, token: bytes("token"), size: packet.length });
  expect(decodeQuorumAuth(new Uint8Array([0]))).toEqual({ kind: "other" });
  for (const [length, kind] of [[65_536, "more"], [65_537, "bad"], [-1, "packet"]] as const) {
    new DataView(packet.buffer).setInt32(12, length);
    expect(decodeQuorumAuth(packet).kind).toBe(kind);
  }
});

describe("on the election port", () => {
  test.each([[0, 1], [1, 1], [1, 2], [2, 2], [2, 3], [3, 3]])(
    "servers at steps %p and %p of the change-over find each other",
    async (left, right) => {
      for (const [first, second] of [[left, right], [right, left]]) {
        for (const seeker of [1, 2]) {
          world = new World();
          const stations = [
            await openStation(world, 1, steps[first]),
            await openStation(world, 2, steps[second]),
          ];
          stations[seeker - 1].port.send(3 - seeker, bytes("hello"));
          await world.pass(3000);
          expect(stations.map(({ port }) => port.linked)).toEqual([[2], [1]]);
          expect(stations[2 - seeker].seen()).toContain(`${seeker}: hello`);
          expect(stations.flatMap((station) => station.warnings())).toEqual([]);
          expect(world.network.openConnections).toBe(1);
        }
      }
    },
  );

  test("a wrong password keeps a server out, and both logs say why", async () => {
    const [one, two] = [await openStation(world, 1, secured), await openStation(world, 2, wrong)];
    two.port.connect([1]);
    await world.pass(3000);
    expect([one.port.linked, two.port.linked]).toEqual([[], []]);
    expect(one.warnings()).toContain("A server failed to log in; its connection is closed");
    expect(two.warnings()).toEqual(["Cannot connect to a server's election port 1"]);
  });

  test("a server without a login is refused if one is required", async () => {
    const [one, two] = [await openStation(world, 1, secured), await openStation(world, 2)];
    two.port.send(1, bytes("hello"));
    await world.pass(3000);
    expect(one.port.linked).toEqual([]);
    expect(one.seen().filter((event) => event.includes("hello"))).toEqual([]);
  });
});

describe("on the quorum port", () => {
  /** Whom servers asked a ticket for. */
  let targets: string[] = [];
  afterEach(() => void (targets = []));

  /** What one server logs, with the fields. */
  const logins = (sasl: QuorumSaslConfig, principal = "") => {
    const lines: string[] = [];
    const add = (message: string, fields = {}) => void lines.push(`${message} ${JSON.stringify(fields)}`);
    const log: Logger = { debug: add, info: add, warn: add, error: add };
    const parts = {
      ...world,
      log,
      hasher: systemHasher,
      random: seededRandom(1),
      kerberos: () => () => new Ticket(principal),
      // A KDC takes its time.
      kerberosTickets: () => ({
        renewIfDue: (target: string) => void targets.push(target),
        onLoginFailed: (target: string) => void targets.push(`failed ${target}`),
        beginLogin(target: string) {
          const ticket = new Ticket(target);
          targets.push(target);
          return Object.assign(ticket, {
            step: async (token: Uint8Array) => {
              await Promise.resolve();
              return Ticket.prototype.step.call(ticket, token);
            },
          });
        },
      }),
    };
    return {
      lines,
      network: new PeerLogins(parts, { sasl, limitMs: 5000, memberHosts: () => ["zk1", "ZK2"] }),
    };
  };

  /** Connects one server to another, says "hello", and tells what each of them got. */
  const meet = async (dialling: QuorumSaslConfig, accepting: QuorumSaslConfig, principal?: string) => {
    const server = logins(accepting, principal);
    const accepted: Raw[] = [];
    const take = (socket: ConstructorParameters<typeof Raw>[0]) => {
      const raw = new Raw(socket);
      accepted.push(raw);
      return raw;
    };
    await server.network.listen("", 2888, take);
    let own: Raw | undefined;
    let problem = "";
    logins(dialling).network.dial("leader", 2888, 5000, (socket) => own = new Raw(socket)).catch((error) => {
      problem = error.message;
    });
    await world.pass(100);
    own?.socket.write(bytes("hello"));
    await world.pass(100);
    return { heard: accepted.flatMap(({ received }) => received.map(text)), problem, lines: server.lines };
  };

  test("what follows the login reaches the owner, and nothing of the login does", async () => {
    expect(await meet(secured, secured)).toEqual({ heard: ["hello"], problem: "", lines: [] });
  });

  test("a refused login names both sides and the user, never the password", async () => {
    const { heard, problem, lines } = await meet(wrong, secured);
    expect(heard).toEqual([]);
    expect(problem).toBe(
      'leader:2888 refused the login; check the user name and password (DIGEST-MD5, user "qp")',
    );
    expect(lines).toEqual([
      'A server failed to log in; its connection is closed {"from":"127.0.0.1","reason":"user qp: wrong password"}',
    ]);
  });

  test("by Kerberos, a peer is accepted only if its principal names a member's host", async () => {
    const ticket = { principal: "zkquorum/zk2@R", keyTab: "/k" };
    const kerberos = {
      ...secured,
      user: { ...ticket, target: "zkquorum/_HOST" },
      passwords: {},
      kerberos: ticket,
    };
    expect(await meet(kerberos, kerberos, ticket.principal)).toEqual({
      heard: ["hello"],
      problem: "",
      lines: [],
    });
    expect(targets).toEqual(["zkquorum/leader"]);
    world = new World();
    const { heard, lines } = await meet(kerberos, kerberos, "ada@R");
    expect(heard).toEqual([]);
    expect(lines[0]).toContain("principal ada@R does not match the host of any server.N line (zk1, ZK2)");
    for (const principal of ["zkquorum/zk3@R", "zkquorum/zk22@R", "zk2@R", "a/b/zk2@R"]) {
      world = new World();
      expect((await meet(kerberos, kerberos, principal)).heard).toEqual([]);
    }
    // One has a password, the other expects a ticket.
    world = new World();
    expect((await meet(secured, kerberos, ticket.principal)).lines[0]).toContain(
      "where Kerberos is expected",
    );
  });

  describe("a failed login", () => {
    const own = { principal: "zkquorum/zk2@R", keyTab: "/k" };
    const kerberos = { ...secured, user: { ...own, target: "zkquorum/_HOST" }, kerberos: own };
    const dial = async ({ network }: ReturnType<typeof logins>) => {
      network.dial("leader", 2888, 5000, (socket) => new Raw(socket)).catch(() => {});
      await world.pass(100);
    };

    test("makes the ticket due, and both sides name it for 10 s", async () => {
      const [server, learner] = [logins(kerberos, `ada\x1b${"a".repeat(600)}@R`), logins(kerberos)];
      await server.network.listen("", 2888, (socket) => new Raw(socket));
      await dial(learner);
      expect(targets).toEqual(["zkquorum/leader", "failed zkquorum/leader"]);
      await world.pass(9000);
      expect(learner.network.recentFailure).toStartWith("This server cannot log in: leader:2888 refused");
      expect(server.network.recentFailure)
        .toBe("This server has refused the login of 127.0.0.1: principal ada ".padEnd(600, "a"));
      await world.pass(1000);
      expect([server.network.recentFailure, learner.network.recentFailure]).toEqual([undefined, undefined]);
    });

    test("is not blamed if the other side is only silent", async () => {
      const [server, learner] = [logins(kerberos), logins(kerberos)];
      await world.takes(2888);
      await server.network.listen("", 2889, (socket) => new Raw(socket));
      await world.raw(2889, new Uint8Array(0));
      await dial(learner);
      await world.pass(6000);
      expect([server.network.recentFailure, learner.network.recentFailure]).toEqual([undefined, undefined]);
      expect(targets).toEqual(["zkquorum/leader"]);
    });
  });

  test("only a server that logs in by Kerberos keeps tickets for the others", () => {
    const user = { principal: "zkquorum/zk1@R", keyTab: "/k", target: "zkquorum/_HOST" };
    const configs = [{ ...secured, user }, { ...secured, user, logsIn: false }, secured];
    const networks = configs.map((sasl) => logins(sasl).network);
    expect(networks.map(({ needsTickets }) => needsTickets)).toEqual([true, false, false]);
    for (const network of [networks[0], networks[2]]) network.renewTickets(["ZK2", "zk3"]);
    expect(targets).toEqual(["zkquorum/zk2", "zkquorum/zk3"]);
  });

  test("a login that gets no answer names its time limit in whole ms", async () => {
    await world.takes(2888);
    let problem = "";
    logins(secured).network.dial("leader", 2888, 5000 / 3, (socket) => new Raw(socket))
      .catch((error) => problem = error.message);
    await world.pass(100);
    await world.pass(2000);
    expect(problem).toMatch(/did not answer the login within 16\d\d ms/);
  });

  test("a server that does not demand logins lets a failed one pass, and says so once", async () => {
    const server = logins({ ...secured, demandsLogin: false });
    const accepted: Raw[] = [];
    await server.network.listen("", 2888, (socket) => {
      const raw = new Raw(socket);
      accepted.push(raw);
      return raw;
    });
    for (let time = 0; time < 2; time++) {
      const peer = await world.raw(2888, encodeQuorumAuth(QuorumAuthStatus.inProgress, new Uint8Array(0)));
      peer.socket.write(encodeQuorumAuth(QuorumAuthStatus.inProgress, bytes("nonsense")));
      peer.socket.write(bytes("hello"));
      await world.pass(10);
      expect(peer.hex.endsWith("5f2435013501edccffffffff00000000")).toBe(true);
    }
    expect(accepted.map(({ received }) => received.map(text).join(""))).toEqual(["hello", "hello"]);
    expect(server.lines).toHaveLength(1);
  });

  test("tolerated failures are logged for a limited number of addresses", async () => {
    const server = logins({ ...secured, demandsLogin: false });
    await world.takes(2888);
    const { socket } = await world.raw(2888);
    const token = encodeQuorumAuth(QuorumAuthStatus.inProgress, bytes("nonsense"));
    for (let count = 0; count <= limits.peerLoginsMax; count++) {
      server.network.accept(socket, `host${count}`, () => new Raw(socket)).onData(
        Buffer.concat([token, token]),
      );
    }
    expect(server.lines).toHaveLength(limits.peerLoginsMax);
  });

  test("a member's network has the configured logins, and counts those that it refuses", async () => {
    const open = (sasl?: QuorumSaslConfig) =>
      new MemberNetwork(
        makeEnvironment({ ...world, disk: emptyDisk(), seed: 1 }) as ServingEnvironment,
        { sasl, electionHandshakeMs: 5000 } as EnsembleConfig,
        () => [],
      );
    expect(open().refused).toBeUndefined();
    const member = open(secured);
    await member.withLogins.listen("", 2888, (socket) => new Raw(socket));
    expect((await world.raw(2888, bytes("hello"))).closed).toBe(true);
    const dialled = open(secured).withLogins.dial("leader", 2888, 5000, (socket) => new Raw(socket));
    await world.settle();
    expect(Bun.peek.status(dialled)).toBe("fulfilled");
    expect(Object.fromEntries(member.refused!)).toEqual({ tls: 0, tls_limit: 0, login: 1 });
  });

  test("with TLS, a member's network counts refused handshakes, and logins leave its lookups alone", async () => {
    const network = { handshakes: { failed: 2, exceeded: 1 }, resolve: () => Promise.resolve(["10.0.0.1"]) };
    const open = (sasl?: QuorumSaslConfig) =>
      new MemberNetwork(
        { ...world, peerNetwork: () => network } as never,
        { sasl } as EnsembleConfig,
        () => [],
      );
    expect(Object.fromEntries(open().refused!)).toEqual({ tls: 2, tls_limit: 1, login: 0 });
    expect(await open(secured).withLogins.resolve!("zk1")).toEqual(["10.0.0.1"]);
  });

  test("no login follows a greeting that closes the connection", async () => {
    const raws = await world.takes(2888);
    const dialled = logins(secured).network.dial(
      "leader",
      2888,
      5000,
      (socket) => new Raw(socket),
      () => false,
    );
    await world.settle();
    expect([Bun.peek.status(dialled), raws[0].hex]).toEqual(["fulfilled", ""]);
  });

  test("a port probe, which closes without sending anything, is not a failed login", async () => {
    const server = logins(secured);
    await server.network.listen("", 2888, (socket) => new Raw(socket));
    (await world.raw(2888, new Uint8Array(0))).socket.destroy();
    await world.pass(6000);
    expect(server.lines).toEqual([]);
  });

  test("connections without a login are bounded in time and number, and so is the log", async () => {
    const server = logins(secured);
    await server.network.listen("", 2888, (socket) => new Raw(socket));
    // A finished login takes no place.
    void logins(secured).network.dial("leader", 2888, 5000, (socket) => new Raw(socket));
    await world.settle();
    const peers: Raw[] = [];
    for (let count = 0; count < limits.peerLoginsMax + 10; count++) {
      peers.push(await world.raw(2888, new Uint8Array(0)));
    }
    expect(peers.filter(({ closed }) => closed)).toHaveLength(10);
    expect(server.lines).toHaveLength(1);
    await world.pass(5000);
    expect(peers.every(({ closed }) => closed)).toBe(true);
    expect(server.lines).toHaveLength(2);
    expect(server.lines[1]).toContain('"omitted":');
  });
});

test("an election handshake is followed by the login, as Apache's servers expect it", async () => {
  const [raws] = [await world.takes(portOf(1))];
  const two = await openStation(world, 2, secured);
  two.port.connect([1]);
  await world.pass(10);
  const greeting = Buffer.from(handshake(2)).toString("hex");
  expect(raws[0].hex).toBe(`${greeting}5f2435013501edcc0000000000000000`);
});
