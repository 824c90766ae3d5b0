import { describe, expect, test } from "bun:test";
import { findNamedServers } from "../../../../cli/ensemble/named_servers.ts";
import { view } from "./_view.ts";

const servers = [view(1, "follower"), view(2, "leader"), view(3, "down")];

describe("findNamedServers()", () => {
  test("takes ids and the word leader, each server once", () => {
    expect(findNamedServers(["3", "leader", "2", "3"], servers)).toEqual([3, 2]);
  });

  test("names the servers there are when a word is none of them", () => {
    for (const word of ["7", "0", "x", "01", ""]) {
      expect(findNamedServers(["1", word], servers)).toBe(
        `there is no server ${word}: the servers are 1, 2, 3`,
      );
    }
    expect(findNamedServers(["2"], [view(1, "standalone")])).toBe(
      "there is no server 2: the only server is 1",
    );
  });

  test("says if there is no leader", () => {
    expect(findNamedServers(["leader"], [view(1, "looking"), view(2, "down")])).toBe(
      "there is no leader at the moment",
    );
  });
});
