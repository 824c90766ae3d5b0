import { expect, test } from "bun:test";
import type { EpochFile } from "../../../src/storage/recovery/epoch_files.ts";
import { type Findings, reachVerdict } from "../../../src/storage/recovery/verdict.ts";
import { zxidOf } from "../../kit/replication/histories.ts";
import { show } from "../../kit/replication/zab.ts";

/**
 * Findings, and the verdict on them. Unless a row says otherwise, a member has loaded a snapshot and a
 * readable log up to txn 4.5, and both epoch files hold 4. In an epoch file `-` is missing and `?` damaged.
 */
const table = `
                                               | whole 4.5, epochs 4 4
current=5 accepted=7                           | whole 4.5, epochs 5 7
current=- accepted=-                           | whole 4.5, epochs 4 4
current=3 accepted=6                           | whole 4.5, epochs 4 6
evidence=4.5                                    | whole 4.5, epochs 4 4
loaded=0                                       | whole 0.0, epochs 4 4

loaded=0 current=- accepted=- nothing          | empty 0.0, epochs 0 0
loaded=0 current=0 accepted=3                  | empty 0.0, epochs 0 3

current=?                                      | whole 4.5, epochs 4 4
current=-                                      | whole 4.5, epochs 4 4
current=? accepted=5                           | damaged 4.5, had at least 4.5, epochs 5 5
current=? accepted=?                           | damaged 4.5, had at least 4.5, epochs 4 4, accepted unknown
accepted=-                                     | whole 4.5, epochs 4 4, accepted unknown
accepted=?                                     | whole 4.5, epochs 4 4, accepted unknown
accepted=3                                     | whole 4.5, epochs 4 4, accepted unknown
current=? accepted=? standalone                | whole 4.5, epochs 4 4

damage loaded=4.2                              | damaged 4.5, had exactly 4.5, epochs 4 4
damage loaded=4.2 evidence=4.5                  | damaged 4.5, had exactly 4.5, epochs 4 4
damage loaded=4.2 evidence=4.6                  | damaged 4.5, had at least 4.6, epochs 4 4
damage loaded=4.2 named=4.7                    | damaged 4.5, had at least 4.7, epochs 4 4
damage unreadable                              | damaged 4.5, had at least 4.5, epochs 4 4
damage current=5 accepted=5                    | damaged 4.5, had at least 4.5, epochs 5 5
evidence=4.6                                    | damaged 4.5, had at least 4.6, epochs 4 4
evidence=4.6 standalone                         | damaged 4.5, had at least 4.6, epochs 4 4
loaded=0 end=0 unreadable nothing              | damaged 0.0, had at least 0.0, epochs 4 4

marker=4.9                                      | damaged 4.5, had exactly 4.9, epochs 4 4
marker=4.2                                      | damaged 4.2, had exactly 4.2, epochs 4 4
marker=4.2 loaded=5.3 end=5.3 accepted=5        | damaged 4.2, had exactly 4.2, epochs 4 5
marker=4.2 evidence=4.3                          | damaged 4.5, had at least 4.5, epochs 4 4
marker=unknown                                  | damaged 4.5, had at least 4.5, epochs 4 4
marker=4.5 forgotten                            | damaged 4.5, had exactly 4.5, epochs 4 4, accepted unknown`;

function findingsOf(text: string): Findings {
  const words = new Map(text.split(" ").map((word) => word.split("=") as [string, string]));
  const zxid = (key: string, otherwise: string) => zxidOf(words.get(key) ?? otherwise);
  const file = (word = "4"): EpochFile => ({
    epoch: /\d/.test(word) ? Number(word) : null,
    loggedZxid: 0,
    isDamaged: word === "?",
  });
  const acknowledgedMax = words.get("marker") === "unknown" ? null : zxid("marker", "0");
  return {
    dirs: { snapshots: "/data", logs: "/logs" },
    hasData: !words.has("nothing"),
    hasLogs: true,
    damages: words.has("damage") ? ["a log is damaged"] : [],
    loadedZxid: zxid("loaded", "4.5"),
    evidence: [{ path: "/older", zxid: 0 }, { path: "/evidence", zxid: zxid("evidence", "0") }],
    marker: words.has("marker") ? { acknowledgedMax, isAcceptedKnown: !words.has("forgotten") } : null,
    epochFiles: words.has("standalone")
      ? null
      : { current: file(words.get("current")), accepted: file(words.get("accepted")) },
    findLogEnd: () => ({
      zxid: zxid("end", "4.5"),
      isReadable: !words.has("unreadable"),
      namedZxid: zxid("named", "0"),
    }),
  };
}

test.each(
  table.split("\n").filter((row) => row !== "").map((row) => row.split("|").map((part) => part.trim())),
)("%s: %s", (text, expected) => {
  const { state, problems, zxid, had, isExact, currentEpoch, acceptedEpoch, isAcceptedKnown } = reachVerdict(
    findingsOf(text),
  );
  const hadText = state === "damaged" ? `, had ${isExact ? "exactly" : "at least"} ${show(had)}` : "";
  expect(
    `${state} ${show(zxid)}${hadText}, epochs ${currentEpoch} ${acceptedEpoch}${
      isAcceptedKnown ? "" : ", accepted unknown"
    }`,
  ).toBe(expected);
  expect(problems.length > 0).toBe(state === "damaged");
});

test("each problem names its file", () => {
  const problemOf = (text: string) => reachVerdict(findingsOf(text)).problems[0];
  expect(problemOf("evidence=4.6")).toContain(
    "had txns up to 0x400000006, but the data in /logs ends at 0x400000005. So txn logs are missing, as /evidence shows",
  );
  expect(problemOf("marker=4.9")).toContain("/data/.zoon.doubt");
  expect(problemOf("current=? accepted=-")).toContain(
    "/data/currentEpoch is damaged, acceptedEpoch is missing",
  );
});

test("without txn logs, their disk is named first, and only a snapshot with all txns is to be restored", () => {
  const remediesOf = (snapshotEnd: string, logs: string) =>
    reachVerdict({
      ...findingsOf("loaded=0 end=0 evidence=4.5"),
      dirs: { snapshots: "/data/version-2", logs: `${logs}/version-2` },
      hasLogs: false,
      snapshotEnd: { path: "/data/version-2/snapshot.0", zxid: zxidOf(snapshotEnd) },
    }).problems[0].split(". ").slice(2);
  const mount = [
    "If the disk of dataLogDir is not mounted, mount it",
    "In a container, /datalog needs a volume, too",
  ];
  const elsewhere = "If another directory has them, set dataLogDir to it";
  const restore = expect.stringContaining(
    "zoon backup restore --move-old /data/version-2/snapshot.0 ZOO.CFG",
  );
  expect(remediesOf("0", "/datalog")).toEqual([...mount, elsewhere]);
  expect(remediesOf("4.4", "/datalog")).toEqual([...mount, elsewhere]);
  expect(remediesOf("4.5", "/datalog")).toEqual([...mount, elsewhere, restore]);
  expect(remediesOf("4.4", "/data")).toEqual([elsewhere]);
});
