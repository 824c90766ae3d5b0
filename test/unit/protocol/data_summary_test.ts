import { expect, test } from "bun:test";
import {
  decodeNotification,
  encodeNotification,
  type Notification,
} from "../../../src/protocol/notification.ts";
import { dataOf } from "../../kit/replication/histories.ts";

const vote: Notification = {
  state: "LOOKING",
  leader: 1,
  zxid: 5,
  electionEpoch: 1,
  peerEpoch: 1,
  version: 2,
  configText: "",
};
const whole = dataOf("1a5 1001r0:repair:1.4 2001q3:restore:1.2");
const data = {
  ...whole,
  history: [...whole.history, { epoch: 2002, fingerprint: null, follows: whole.zxid }],
};

test("a summary travels with a vote", () => {
  for (
    const changes of [
      {},
      { state: "damaged", isAcceptedKnown: false },
      { state: "empty", isDeclaredNew: true },
    ] as const
  ) {
    const told = { ...vote, data: { ...data, ...changes } };
    expect(decodeNotification(encodeNotification(told))).toEqual(told);
  }
});

test("a summary that is cut short leaves the vote", () => {
  const bytes = encodeNotification({ ...vote, data });
  for (let end = encodeNotification(vote).length; end < bytes.length; end++) {
    expect(decodeNotification(bytes, 0, end)).toEqual(vote);
  }
});

test("a gap in a history reaches the other server", () => {
  const history = [{ epoch: 7, fingerprint: null, follows: 0, isGap: true } as const];
  const sent = { ...vote, data: { ...whole, history } };
  expect(decodeNotification(encodeNotification(sent))).toEqual(sent);
});
