import { describe, expect, test } from "bun:test";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { formatMembership, makeQuorum, type Membership, votersOf } from "../../../src/quorum/membership.ts";
import { MembershipTextError, parseMembershipText } from "../../../src/quorum/membership_text.ts";
import { randomMembership } from "./_memberships.ts";
import { countCases } from "../../kit/runner/quick_run.ts";

/** @returns What the refusal says. */
function refusalOf(text: string): string {
  try {
    parseMembershipText(text);
  } catch (error) {
    if (error instanceof MembershipTextError) return error.message;
    throw error;
  }
  throw new Error("the text was taken");
}

/** Maps do not say in which order they compare; a voter without a weight line has one vote. */
function filledIn(membership: Membership): Membership {
  if (membership.groups === undefined) return membership;
  const ascending = (map: ReadonlyMap<number, number>) => new Map([...map].sort(([a], [b]) => a - b));
  return { ...membership, groups: ascending(membership.groups), weights: ascending(membership.weights) };
}

describe("parseMembershipText()", () => {
  test("reads what Apache sends, in whatever order", () => {
    const text = "server.2=127.0.0.1:2802:3802:participant;127.0.0.1:2182\n" +
      "server.1=127.0.0.1:2801:3801:observer\nversion=100000000";
    expect(parseMembershipText(text)).toEqual({
      servers: [
        {
          id: 1,
          addresses: [{ host: "127.0.0.1", quorumPort: 2801, electionPort: 3801 }],
          observer: true,
          client: undefined,
        },
        {
          id: 2,
          addresses: [{ host: "127.0.0.1", quorumPort: 2802, electionPort: 3802 }],
          observer: false,
          client: { host: "127.0.0.1", port: 2182 },
        },
      ],
      groups: undefined,
      weights: new Map(),
      version: 0x100000000,
    });
  });

  test("gives back what formatMembership() was given", () => {
    const random = seededRandom(11);
    for (let round = 0; round < 300; round++) {
      const membership = randomMembership(random);
      expect(filledIn(parseMembershipText(formatMembership(membership)))).toEqual(filledIn(membership));
    }
  });

  test("takes a text without a version for version 0, and any hexadecimal spelling of one", () => {
    expect(parseMembershipText("server.1=a:1:2").version).toBe(0);
    expect(parseMembershipText("server.1=a:1:2\nversion=001FFfffFFFFffff").version).toBe(0x1fffffffffffff);
  });

  for (
    const [text, complaint] of [
      ["", "no servers are listed"],
      ["version=5", "no servers are listed"],
      ["server.1=a:1:2:observer", "only observers are listed; at least one participant is required"],
      ["server.1=a:1:2\nversion=xyz", "version=xyz must be a hexadecimal number, the zxid of the change"],
      ["server.1=a:1:2\nversion=", "version= must be a hexadecimal number, the zxid of the change"],
      ["server.1=a:1:2\nversion=-1", "version=-1 must be a hexadecimal number, the zxid of the change"],
      [
        "server.1=a:1:2\nversion=7fffffffffffffff",
        "version=7fffffffffffffff must be a hexadecimal number, the zxid of the change",
      ],
      ["server.x=a:1:2", "server.x=a:1:2 must be named server.N, where N is a whole number"],
      ["server.=a:1:2", "server.=a:1:2 must be named server.N, where N is a whole number"],
      ["server.-1=a:1:2", "server.-1=a:1:2 must be named server.N, where N is a whole number"],
      ["server.1=a:1:2\nserver.01=b:1:2", "server.01=b:1:2 describes server 1 a second time"],
      ["server.1=a:1:2\nclientPort=2181", "clientPort is not a membership key"],
      ["server.1=a:1:2\nweight.1=2", "server.1=a:1:2 must be in a group, because groups are defined"],
      ["server.1=a:1:2\ngroup.1=1:", null],
      ["server.1=a:1:2\ngroup=1", "group=1 must be named group.N, where N is a whole number"],
      ["server.1=a:1:2\ngroup.1=", "group.1= must be server ids separated by colons, such as 1:2:3"],
      [
        "server.1=a:1:2\ngroup.1=1\nweight.1=-1",
        "weight.1=-1 must be a whole number of votes",
      ],
      [
        "server.1=a:1:2\ngroup.1=1\nweight.1=0",
        "the servers that vote have no weight, so they cannot form a quorum",
      ],
      [
        "server.1=a\\\\b:1:2",
        "server.1=a\\b:1:2 must have hosts without blanks, commas, brackets or backslashes",
      ],
      [
        "server.1=a]b:1:2",
        "server.1=a]b:1:2 must have hosts without blanks, commas, brackets or backslashes",
      ],
      ["server.1=a\\u0000:1:2", "server.1=a\u0000:1:2 must have hosts without blanks"],
      ["server.1=a\\ud800:1:2", "server.1=a\ud800:1:2 must have hosts without blanks"],
      ["server.1=a:1:65535", null],
      ["server.1=a:1:65536", "server.1=a:1:65536 must have ports"],
      ["server.1=a:x:2", "server.1=a:x:2 must have ports"],
      ["server.1=a:-1:2", "server.1=a:-1:2 must have ports"],
      ["server.1=a:1:2;0;0", null],
      ["server.1=a:1:2;5;5", "server.1=a:1:2;5;5 must have different ports for clients"],
      ["server.1=a:1:2;b:4:5", "server.1=a:1:2;b:4:5 must look like"],
      ["server.1=[::1]11:2", "server.1=[::1]11:2 must look like"],
      ["server.1=a:1:2:participant|b:1:2:participant", null],
      [
        "server.1=a:1:2:observer|b:1:2:participant",
        "server.1=a:1:2:observer|b:1:2:participant must give all its addresses",
      ],
      ["server.1=\\u12", "line 1: \\u must be followed by four hexadecimal digits"],
    ] as const
  ) {
    const title = JSON.stringify(text);
    if (complaint === null) {
      test(`takes ${title}`, () => expect(parseMembershipText(text).servers).toHaveLength(1));
    } else test(`refuses ${title}`, () => expect(refusalOf(text)).toStartWith(complaint));
  }

  test("refuses nonsense with its own error and nothing else, and makes quorums of the rest", () => {
    const random = seededRandom(5);
    const spice = [
      "\n",
      "=",
      ":",
      ";",
      "|",
      ".",
      "\\",
      "[",
      "]",
      "0",
      "9",
      "version=",
      "group.1=",
      "weight.2=",
      "\u0000",
    ];
    let taken = 0;
    for (let round = 0; round < countCases(3000); round++) {
      let text = formatMembership(randomMembership(random));
      for (let edit = randomBelow(random, 4); edit > 0; edit--) {
        const at = randomBelow(random, text.length + 1);
        const end = at + randomBelow(random, 3);
        text = text.slice(0, at) + spice[randomBelow(random, spice.length)] + text.slice(end);
      }
      let membership: Membership;
      try {
        membership = parseMembershipText(text);
      } catch (error) {
        expect(error).toBeInstanceOf(MembershipTextError);
        continue;
      }
      taken++;
      const voters = votersOf(membership).map(({ id }) => id);
      expect(makeQuorum(membership).voters).toEqual(voters);
      const canonical = formatMembership(membership);
      expect(formatMembership(parseMembershipText(canonical))).toBe(canonical);
    }
    expect(taken).toBeGreaterThan(countCases(500));
  });
});
