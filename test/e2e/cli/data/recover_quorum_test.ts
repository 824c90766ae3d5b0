/** Most servers of an ensemble are lost, and one that is left goes on alone. */
import { expect, test } from "bun:test";
import { connect } from "../../../../mod.ts";
import { freePorts } from "../../../../src/local_ensemble/local_ensemble.ts";
import { caughtUp } from "../../../interop/ensemble_checks.ts";
import { alike, createEnsemble, type Member } from "../../../kit/processes/ensemble.ts";
import { runZoon } from "../../../kit/processes/zoon.ts";

function recoverQuorum(...words: string[]) {
  return runZoon(["recover-quorum", ...words]);
}

async function createAt(address: string, path: string): Promise<void> {
  await using zk = await connect(address);
  await zk.create(path);
}

async function childrenAt(address: string): Promise<string[]> {
  const zk = await connect(address);
  const { children } = await zk.getChildren("/");
  await zk.close();
  return children.sort();
}

async function listTwoAddresses({ id, host, ports }: Member): Promise<Record<string, string>> {
  const addresses = [await freePorts(), ports].map(({ quorum, election }) => `${host}:${quorum}:${election}`);
  return { [`server.${id}`]: addresses.join("|") };
}

test.each([{ size: 3 }, { size: 5 }])("an ensemble of $size loses its quorum", async ({ size }) => {
  await using ensemble = await createEnsemble(alike("zoon", size), {
    cfg: size === 3 ? { "digest.enabled": "false" } : { "multiAddress.enabled": "true" },
  });
  if (size === 5) {
    for (const member of ensemble.members) ensemble.configure(await listTwoAddresses(member));
  }
  await ensemble.start();
  const zooCfg = ensemble.member(1).zooCfg;
  await createAt(ensemble.member(2).address, "/early");
  // Server 1 goes on. Of five, server 2 is left, too, and has newer data.
  if (size === 5) await ensemble.member(1).kill();
  await ensemble.settled();
  await createAt(ensemble.member(2).address, "/late");
  await caughtUp(ensemble);
  const left = size === 5 ? [1, 2] : [1];
  const lost = ensemble.ids.filter((id) => !left.includes(id));
  const data = left.slice(1).map((id) => ensemble.member(id).dataDir);

  const running = await recoverQuorum(ensemble.member(2).zooCfg, "--yes");
  expect(running).toMatchObject({ code: 1, out: "", err: expect.stringContaining("Stop it first") });

  // One of the others still answers, if only on its election port.
  for (const id of lost.slice(1)) await ensemble.member(id).kill();
  // A kill could lose a txn that the server has applied but not yet logged.
  for (const id of left) await ensemble.member(id).stop();
  const refused = await recoverQuorum(zooCfg, ...data, "--yes");
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(`Server ${lost[0]} may be alive`) });
  await ensemble.member(lost[0]).kill();
  expect(await recoverQuorum(zooCfg, ...data)).toMatchObject({
    code: 1,
    err: expect.stringContaining("nothing was changed"),
  });
  const quorum = ensemble.ids.slice(1, Math.ceil(size / 2)).map((id) => ensemble.member(id).dataDir);
  expect(await recoverQuorum(zooCfg, ...quorum, "--yes")).toMatchObject({
    code: 1,
    err: expect.stringContaining("are a quorum"),
  });

  ensemble.member(1).configure({ leaderServes: "no" });
  expect(await recoverQuorum(zooCfg, ...data, "--yes")).toMatchObject({ code: 0, err: "" });
  ensemble.member(1).start();
  expect(await childrenAt(ensemble.member(1).address)).toEqual(["early", "late", "zookeeper"]);
  expect(await ensemble.member(1).mode()).toBe("leader");

  // The others return with their old data and lists.
  const [, ...others] = ensemble.members;
  for (const member of others) member.start();
  if (size === 3) {
    // By its old list, each one is a quorum with server 1. So it follows, without a vote.
    for (const member of others) await member.logs(/Now following leader=1 /);
  } else {
    for (const member of others) await member.logs(/The ensemble has continued without this server/);
    for (const member of others) expect(await member.word("srvr")).toContain("not currently serving");
  }
  expect(await ensemble.member(1).mode()).toBe("leader");
});
