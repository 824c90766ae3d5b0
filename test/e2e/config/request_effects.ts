/** What the keys for limits, logins and admin commands do to requests. */
import { createHash } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../mod.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { fourLetterWord } from "../../../src/local_ensemble/four_letter_word.ts";
import { defineEffects, failsWith, type KeyEffect, type Lines } from "../../kit/config/key_effect.ts";
import { opcode } from "../../wire/codes.ts";
import { unlessLost } from "../../wire/connection.ts";
import { bodies, subOps } from "../../wire/frames.ts";
import { WireSession } from "../../wire/session.ts";
import { listWhere, locateFile, startWith } from "./key_server.ts";

const loginRequired = -124;
const timeoutMs = 40_000;
const jaas = { "java.security.auth.login.config": locateFile("jaas.conf") };

function computeDigest(algorithm: string, user: string): string {
  return `${user}:${createHash(algorithm).update(`${user}:secret`).digest("base64")}`;
}

/** @returns A scene that gives `use` a session. */
function withSession(use: (session: WireSession) => Promise<unknown>) {
  return async (lines: Lines) => {
    await using server = await startWith(lines);
    return await use(await WireSession.open(server, { timeoutMs }));
  };
}

type Ask = (path: string, init?: RequestInit) => Promise<Response>;

/** @returns A scene that lets `use` ask the AdminServer as the super user. */
function withAdmin(use: (ask: Ask) => Promise<unknown>) {
  return async (lines: Lines) => {
    const port = await freePort();
    await using server = await startWith({
      "admin.enableServer": "true",
      "admin.serverAddress": "127.0.0.1",
      "admin.serverPort": `${port}`,
      "DigestAuthenticationProvider.superDigest": computeDigest("sha1", "super"),
      ...lines,
    }, port);
    await server.line(/^ready /);
    const headers = { authorization: "digest super:secret" };
    return await use((path, init) => fetch(`http://127.0.0.1:${port}${path}`, { headers, ...init }));
  };
}

export const requestEffects: readonly KeyEffect[] = [
  ...defineEffects("how many of five clients get a session", {}, async (lines) => {
    await using server = await startWith(lines);
    let sessions = 0;
    for (let left = 5; left > 0; left--) {
      if (await unlessLost(WireSession.open(server, { timeoutMs }))) sessions++;
    }
    return sessions;
  }, [["maxCnxns", "3", 3, 5]]),

  ...defineEffects(
    "the replies to writes of 45 kB, 45 kB and 60 kB",
    {
      largeRequestThreshold: "1000",
      largeRequestMaxBytes: "50000",
    },
    withSession(async (session) => {
      const write = async (bytes: number) => (await session.setData("/", new Uint8Array(bytes))).name;
      return [await write(45_000), await write(45_000), await write(60_000)].join(" ");
    }),
    [
      ["largeRequestThreshold", "1000", "OK OK CLOSED", "OK OK OK"],
      ["largeRequestMaxBytes", "50000", "OK OK CLOSED", "OK OK OK"],
      ["jute.maxbuffer", "50000", "OK OK CLOSED", "OK OK OK", { largeRequestThreshold: "" }],
    ],
  ),

  ...defineEffects(
    "the reply to a create over a hard quota",
    {},
    withSession(async (session) => {
      for (const path of ["/a", "/zookeeper/quota/a"]) await session.create(path);
      await session.create("/zookeeper/quota/a/zookeeper_limits", {
        data: "count=-1,bytes=-1=;countHardLimit=1",
      });
      await session.create("/zookeeper/quota/a/zookeeper_stats", { data: "count=0,bytes=0" });
      return (await session.create("/a/b")).name;
    }),
    [["enforceQuota", "true", "QUOTAEXCEEDED", "OK"]],
  ),

  ...defineEffects(
    "whether 100 MB fit into the tree",
    { forceSync: "no" },
    withSession(async (session) => {
      const data = new Uint8Array(1_000_000);
      for (let number = 0; number < 100; number++) {
        if ((await session.create(`/${number}`, { data })).name !== "OK") return false;
      }
      return true;
    }),
    [["maxTreeBytes", "2m", false, true], ["maxMemoryBytes", "256m", false, true]],
  ),

  // In the txn, each ACL has the login's long id in place of `auth`.
  ...defineEffects(
    "the reply to a small request with a txn of 15 kB",
    { "jute.maxbuffer": "10000" },
    withSession(async (session) => {
      await session.auth("digest", `${"u".repeat(5000)}:secret`);
      const acl = [{ perms: 31, scheme: "auth", id: "" }];
      return (await session.multi(["/a", "/b", "/c"].map((path) => subOps.create(path, "", acl)))).name;
    }),
    [["jute.maxbuffer.extrasize", "1024", "MARSHALLINGERROR", "OK"]],
  ),

  ...defineEffects(
    "the hashes that an ACL may have",
    {},
    withSession(async (session) => {
      await session.auth("digest", "ada:secret");
      return await listWhere(["sha1", "sha256"], async (algorithm) => {
        const acl = [{ perms: 31, scheme: "digest", id: computeDigest(algorithm, "ada") }];
        await session.create(`/${algorithm}`, { acl });
        return (await session.getData(`/${algorithm}`)).name === "OK";
      });
    }),
    [["DigestAuthenticationProvider.digestAlg", "SHA-256", "sha256", "sha1"]],
  ),

  ...defineEffects(
    "the reply to a login by digest",
    {},
    withSession(async (session) => {
      return (await session.auth("digest", "ada:secret")).name;
    }),
    [["DigestAuthenticationProvider.enabled", "false", "AUTHFAILED", "OK"]],
  ),

  ...defineEffects(
    "the reply to a client of another ensemble",
    {},
    withSession(async (session) => {
      await session.auth("ensemble", "blue");
      return (await session.exists("/")).name;
    }),
    [["ensembleAuthName", "blue", "OK", "CLOSED"]],
  ),

  ...defineEffects(
    "the reply to a client without a login",
    {
      ...jaas,
      "enforce.auth.schemes": "digest",
    },
    withSession(async (session) => (await session.exists("/")).err),
    [
      ["enforce.auth.enabled", "true", loginRequired, 0],
      ["enforce.auth.schemes", "ip", 0, failsWith(/needs enforce\.auth\.schemes/), {
        "enforce.auth.enabled": "true",
      }],
      ["sessionRequireClientSASLAuth", "true", loginRequired, 0],
    ],
  ),

  ...defineEffects(
    "the reply to a read after a failed SASL login",
    jaas,
    withSession(async (session) => {
      for (const token of ["", "nonsense"]) await session.raw(opcode.sasl, bodies.sasl(token));
      return (await session.exists("/")).name;
    }),
    [["allowSaslFailedClients", "true", "OK", "CLOSED"]],
  ),

  ...defineEffects(
    "the reply to a read that no ACL allows",
    {},
    withSession(async (session) => {
      await session.auth("digest", "super:secret");
      await session.create("/a", { acl: [{ perms: 0, scheme: "world", id: "anyone" }] });
      return (await session.getData("/a")).name;
    }),
    [["DigestAuthenticationProvider.superDigest", computeDigest("sha1", "super"), "OK", "NOAUTH"]],
  ),

  ...defineEffects("the SASL users that get a session", jaas, async (lines) => {
    await using server = await startWith(lines);
    return await listWhere(
      ["ada", "bob", "super"],
      (username) =>
        connect(server.address, { sasl: { username, password: "secret" } })
          .then((zk) => zk.close().then(() => true), () => false),
    );
  }, [
    ["sasl.serverconfig", "Other", "bob", "ada"],
    ["SASLAuthenticationProvider.superPassword", "secret", "ada super", "ada"],
    ["fips-mode", "true", failsWith(/fips-mode/), "ada"],
    ["java.security.auth.login.config", locateFile("jaas.conf"), "ada", ""],
  ]),

  ...defineEffects("who may read a znode of the SASL user anybody", jaas, async (lines) => {
    await using server = await startWith(lines);
    const session = await WireSession.open(server, { timeoutMs });
    await session.create("/a", { acl: [{ perms: 31, scheme: "sasl", id: "anybody" }] });
    await using ada = await connect(server.address, { sasl: { username: "ada", password: "secret" } });
    const anonymous = (await session.getData("/a")).name === "OK";
    return { anonymous, ada: await ada.getData("/a").then(() => true, () => false) };
  }, [["letAnySaslUserDoX", "anybody", { anonymous: false, ada: true }, { anonymous: false, ada: false }]]),

  ...defineEffects(
    "the paths of commands",
    {},
    withAdmin((ask) => listWhere(["/commands/ruok", "/zk/x/ruok"], async (path) => (await ask(path)).ok)),
    [["admin.commandURL", "/zk/x/", "/zk/x/ruok", "/commands/ruok"]],
  ),

  ...defineEffects(
    "the status of a snapshot",
    {},
    withAdmin(async (ask) => (await ask("/commands/snapshot")).status),
    [
      ["admin.snapshot.enabled", "false", 503, 200],
    ],
  ),

  ...defineEffects(
    "the statuses of two restores",
    {},
    withAdmin(async (ask) => {
      const body = await (await ask("/commands/snapshot")).arrayBuffer();
      const restore = async () => (await ask("/commands/restore", { method: "POST", body })).status;
      return [await restore(), await restore()];
    }),
    [
      ["admin.restore.enabled", "false", [503, 503], [200, 429]],
      ["admin.rateLimiterIntervalInMS", "0", [200, 200], [200, 429]],
    ],
  ),

  ...defineEffects("whether ruok is answered", {}, async (lines) => {
    await using server = await startWith(lines);
    return await fourLetterWord(server, "ruok") === "imok";
  }, [["4lw.commands.whitelist", "ruok", true, false]]),

  ...defineEffects("the name of the first snapshot", {}, async (lines) => {
    await using server = await startWith(lines);
    return readdirSync(join(server.dataDir, "version-2")).filter((name) => name.startsWith("snapshot."));
  }, [["snapshot.compression.method", "gz", ["snapshot.0.gz"], ["snapshot.0"]]]),
];
