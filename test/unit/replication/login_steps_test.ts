/** Each side of a login between servers, against a peer that does what a row says. */
import { expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import type { Socket, SocketEvents } from "../../../src/base/network.ts";
import type { LoginExchange, MechanismStep } from "../../../src/protocol/sasl/mechanism.ts";
import { encodeQuorumAuth, QuorumAuthStatus } from "../../../src/protocol/sasl/quorum_auth_packet.ts";
import {
  IncomingLogin,
  type IncomingLoginEnd,
  type LoginJudge,
  OutgoingLogin,
} from "../../../src/replication/login_steps.ts";
import { bytes, text } from "../../kit/replication/election_station.ts";
import { World } from "../../kit/memory/world.ts";

const packet = (token: string) => encodeQuorumAuth(QuorumAuthStatus.inProgress, bytes(token));
const inputs = {
  begin: packet("begin"),
  right: packet("right"),
  wrong: packet("wrong"),
  half: packet("right").slice(0, 10),
  rest: packet("right").slice(10),
  oversized: packet("x".repeat(65_537)),
  flood: new Uint8Array(2 * limits.electionMessageBytesMax),
  hello: bytes("hello"),
};

/** The peer sends an input, reads or closes, the KDC issues a ticket or refuses, or a number of ms pass. */
type Step = keyof typeof inputs | "read" | "close" | "ticket" | "no ticket" | number;
type Row = [steps: Step[], events: string];

/** One side of a login, with a limit of 1000 ms. */
class Side {
  readonly world = new World();
  readonly ticket = Promise.withResolvers<Uint8Array>();
  readonly #events: string[] = [];
  readonly socket: Socket = {
    remoteAddress: "127.0.0.1",
    remotePort: 1,
    write: (sent) => this.#events.push(`status ${Buffer.from(sent).readInt32BE(8)}`),
    end() {},
    destroy() {},
    pause() {},
    resume() {},
  };
  readonly end: IncomingLoginEnd = {
    done: () => {
      this.#events.push("done");
      return {
        onDrain: () => this.#events.push("drained"),
        onClose: () => this.#events.push("closed"),
        onData: (data) => this.#events.push(`passes on ${data.length} bytes`),
      };
    },
    failed: (reason) => this.#events.push(reason.split(/[;,]/)[0]),
    tolerated: () => this.#events.push("tolerated"),
    left: () => this.#events.push("left"),
  };

  /** @returns The status of each packet that this side has sent, and how the login has ended. */
  async play(login: SocketEvents, steps: readonly Step[]): Promise<string> {
    for (const step of steps) {
      if (typeof step === "number") await this.world.pass(step);
      else if (step === "read") login.onDrain();
      else if (step === "close") login.onClose(null);
      else if (step === "ticket") this.ticket.resolve(bytes("ticket"));
      else if (step === "no ticket") this.ticket.reject(new Error("no ticket"));
      else login.onData(inputs[step]);
      await this.world.settle();
    }
    return this.#events.join(", ");
  }
}

function accept(steps: readonly Step[], isRequired: boolean): Promise<string> {
  const side = new Side();
  const judge: LoginJudge = {
    step(token) {
      if (text(token) === "wrong") return { kind: "refused", reason: "wrong password" };
      return { kind: text(token) === "right" ? "done" : "continue", token };
    },
  };
  const rules = { clock: side.world.clock, isRequired, limitMs: 1000 };
  const login = new IncomingLogin(side.socket, judge, rules, side.end);
  login.begin();
  return side.play(login, steps);
}

test.each<Row>([
  [["begin", "right", "hello", 2000], "status 0, status 1, done, passes on 5 bytes"],
  [["half", "rest"], "status 1, done"],
  [["wrong", "right", "hello", 2000], "status -1, wrong password"],
  [["hello", "right"], "did not log in"],
  [["half", "close"], "did not log in"],
  [["begin", "hello"], "status 0, did not finish its login"],
  [["begin", "close"], "status 0, did not finish its login"],
  [["oversized"], "sent an oversized token (65537 bytes)"],
  [["close", 2000], "left"],
  [[999], ""],
  [[1000, "right"], "did not log in within 1000 ms"],
])("a server that requires a login gets %j: %s", async (steps, events) => {
  expect(await accept(steps, true)).toBe(events);
});

test.each<Row>([
  [["hello"], "done, passes on 5 bytes"],
  [["wrong"], "status -1, tolerated, done"],
  [[250], "done"],
  [["close"], "done, closed"],
  [[250, "read", "close"], "done, drained, closed"],
  [["begin", "hello"], "status 0, did not finish its login"],
  [["begin", 2000], "status 0, did not log in within 1000 ms"],
])("a server that requires no login gets %j: %s", async (steps, events) => {
  expect(await accept(steps, false)).toBe(events);
});

test.each<Row>([
  [["ticket", "begin", "right", 2000], "status 0, status 0, done"],
  [["ticket", "wrong", "right"], "status 0, has no proof"],
  [["ticket", "hello"], "status 0, does not accept logins from servers"],
  [["ticket", "close"], "status 0, closed the connection during the login"],
  [["ticket", 1000], "status 0, did not answer the login within 1000 ms"],
  [["right", "hello", "ticket"], "status 0, done, passes on 5 bytes"],
  [["no ticket"], "no ticket"],
  [[1000, "ticket"], "expects a login"],
  [["close", "no ticket"], "expects a login"],
  [["flood"], ""],
  [["flood", "hello"], "sent too much data during the login"],
])("a server that logs in gets %j: %s", async (steps, events) => {
  const side = new Side();
  const answers: Record<string, MechanismStep> = {
    begin: { kind: "send", token: bytes("answer") },
    right: { kind: "done" },
    wrong: { kind: "failed", reason: "has no proof" },
  };
  const exchange: LoginExchange = {
    description: "",
    first: () => side.ticket.promise,
    next: (token) => answers[text(token!)],
  };
  const login = new OutgoingLogin(side.socket, exchange, side.end);
  login.begin(side.world.clock, 1000);
  expect(await side.play(login, steps)).toBe(events);
});
