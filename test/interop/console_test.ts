/** The console with other people's clients and servers. */
import { expect, test } from "bun:test";
import { findRecipes } from "../../cli/console/find_recipes.ts";
import type { Preview, ZnodeDetails } from "../../cli/console/messages.ts";
import { connect } from "../../mod.ts";
import { createWithoutStat } from "../../src/client/internals.ts";
import { startProcess } from "../kit/processes/process.ts";
import { startServer } from "../kit/processes/server.ts";
import { startZoon } from "../kit/processes/zoon.ts";
import { javaProgram, pythonProgram } from "./client_programs.ts";
import { ensureCurator59, ensureKazoo211 } from "./recipe_clients.ts";

async function readCards(program: readonly string[], env = {}): Promise<string[]> {
  await using server = await startServer();
  await using zk = await connect(server.address);
  await using partner = startProcess([...program, server.address], { env, keepsInputOpen: true });
  await partner.printed("ready");
  const { recipes } = await findRecipes(zk, "/", new AbortController().signal);
  return recipes.map(({ path, kind, members }) => {
    const line = members.map(({ label, state }) => `${label} ${state}`).join(", ");
    return `${kind} ${path}: ${line}`;
  });
}

test("the cards of kazoo's recipes", async () => {
  expect(await readCards(pythonProgram("card_recipes.py"), { PYTHONPATH: ensureKazoo211() })).toEqual([
    "semaphore /idle: only holds",
    "lock /lock: first holds, second waits",
    "group /party: guest member",
    // kazoo itself stores the names of these waiters in this form.
    "semaphore /pool: first holds, b'second' waits, b'third' waits",
    "read-write lock /rw: first holds, second holds, third waits",
  ]);
});

test("the cards of Curator's recipes", async () => {
  expect(await readCards(javaProgram("CardRecipes", ensureCurator59()))).toEqual([
    "election /latch: first holds, second waits",
    "lock /lock: java holds, java waits",
    "semaphore /pool: java holds, java waits",
    "service /services/api: [fd00::7]:80 disabled",
  ]);
});

test.each(["apache-3.4", "apache-3.6"] as const)(
  "%s has no whoAmI, and previews cost no connection",
  async (flavor) => {
    await using server = await startServer({ flavor });
    await using zk = await connect(server.address);
    await createWithoutStat(zk, "/a", null);
    await using run = startZoon(["console", "-s", server.address, "--write"]);
    const [, url] = await run.line(/^(http:\S+)\//);
    const [, token] = /name="zoon-token" content="([^"]+)"/.exec(await (await fetch(url)).text())!;
    const { stat: { czxid } } = await (await fetch(`${url}/api/znode?path=/a`)).json() as ZnodeDetails;
    const post = async (route: string, change: object) => {
      const headers = { origin: url, "x-zoon-token": token };
      const response = await fetch(`${url}/api/${route}`, {
        method: "POST",
        headers,
        body: JSON.stringify(change),
      });
      return await response.json() as Preview;
    };
    const warn = async (entry: string) =>
      (await post("preview", { op: "setAcl", path: "/a", acl: [entry], czxid, version: 0 })).warnings?.[0];
    const events = await fetch(`${url}/api/events`);
    expect(await warn("world:anyone:ra")).toBeUndefined();
    expect(await warn("ip:127.0.0.1:ra")).toBe("This console may not be able to read this znode");
    expect(await warn("digest:super:D/InIHSb7yEEbrWz8b9l71RjZJU=:ra")).toBe(
      "This console will not be able to read this znode",
    );
    await createWithoutStat(zk, "/a/b", null);
    const change = { op: "deleteAll", paths: ["/a"] };
    expect(await post("write", { ...change, seen: (await post("preview", change)).seen })).toHaveProperty(
      "deletion",
    );
    let text = "";
    for await (const chunk of events.body!) {
      if ((text += new TextDecoder().decode(chunk)).includes("event: znode")) break;
    }
    expect(text).not.toContain("disconnected");
  },
);

test("the history is shown although Apache refuses a second connection", async () => {
  await using server = await startServer({ flavor: "apache-3.6", cfg: { maxClientCnxns: "1" } });
  await using run = startZoon(["console", "-s", server.address, "--log-dir", server.dataDir]);
  const [, url] = await run.line(/^(http:\S+)\//);
  expect(await (await fetch(`${url}/api/history?path=/`)).json()).toHaveProperty("changes");
});
