import type { AdminCommand } from "./command.ts";
import { conf, configuration, initialConfiguration, systemProperties } from "./words/conf.ts";
import { cons, makeConnectionFields } from "./words/cons.ts";
import { dump, makeDumpFields } from "./words/dump.ts";
import { lastSnapshot, leader, votingView, zabState } from "./words/ensemble.ts";
import { apiv, ftfl, lgif, rqld, ydld } from "./words/keeper.ts";
import { mntr, monitor } from "./words/mntr.ts";
import { digests, dirs, envi, hash, isro, setTraceMask, setTraceMaskFromBytes } from "./words/small.ts";
import { serverStats, srvr, stat } from "./words/stat.ts";
import { listWatchesByPath, watches, watchesByPath, watchSummary, wchc, wchs } from "./words/watches.ts";

/**
 * All four-letter words (Apache's FourLetterCommands) and HTTP commands (Commands.java). To add one, write
 * its functions in words/ and a row here.
 */
export const adminCommands = [
  // `close_session`, `restore`, `shed_connections` and `snapshot` are run by AdminService itself.
  { name: "close_session", changes: true, fields: () => ({}) },
  { word: "conf", text: conf, name: "configuration", aliases: ["config"], fields: configuration },
  {
    word: "crst",
    text(_view, { actions }) {
      actions.resetConnectionStats();
      return "Connection stats reset.\n";
    },
    name: "connection_stat_reset",
    changes: true,
    fields({ settings }) {
      settings.actions.resetConnectionStats();
      return {};
    },
  },
  { word: "cons", text: cons, name: "connections", fields: ({ view }) => makeConnectionFields(view, true) },
  {
    word: "dirs",
    text: dirs,
    name: "dirs",
    fields: ({ view }) => ({ datadir_size: view.snapshotDirBytes(), logdir_size: view.logDirBytes() }),
  },
  { word: "dump", text: dump, name: "dump", fields: makeDumpFields },
  {
    word: "envi",
    text: envi,
    name: "environment",
    aliases: ["env"],
    answersUnserved: "both",
    fields: ({ view }) =>
      Object.fromEntries([["zookeeper.version", view.process.version], ...view.process.environment()]),
  },
  {
    word: "gtmk",
    text: (_view, settings) => String(settings.traceMask),
    name: "get_trace_mask",
    answersUnserved: "both",
    fields: ({ settings }) => ({ tracemask: settings.traceMask }),
  },
  { word: "hash", text: hash, name: "hash", fields: digests },
  { name: "initial_configuration", aliases: ["icfg"], fields: initialConfiguration },
  {
    word: "isro",
    text: isro,
    answersUnserved: "word",
    name: "is_read_only",
    fields: ({ view }) => ({ read_only: view.mode === "read-only" }),
  },
  { name: "last_snapshot", aliases: ["lsnp"], fields: lastSnapshot },
  { name: "leader", aliases: ["lead"], fields: leader },
  { word: "mntr", text: mntr, name: "monitor", fields: ({ view }) => monitor(view) },
  { name: "observer_connection_stat_reset", aliases: ["orst"], changes: true, fields: () => ({}) },
  {
    name: "observers",
    aliases: ["obsr"],
    fields: ({ view }) => ({ synced_observers: view.ensemble?.leader?.syncedObservers ?? 0, observers: [] }),
  },
  { name: "restore", aliases: ["rest"], changes: true, fields: () => ({}) },
  { word: "ruok", text: () => "imok", answersUnserved: "word", name: "ruok", fields: () => ({}) },
  { word: "srvr", text: srvr, name: "server_stats", fields: ({ view }) => serverStats(view) },
  {
    word: "stmk",
    text: (_view, settings, rest) => setTraceMaskFromBytes(rest, settings),
    name: "set_trace_mask",
    answersUnserved: "both",
    changes: true,
    fields: setTraceMask,
  },
  { name: "shed_connections", aliases: ["shed"], changes: true, fields: () => ({}) },
  { name: "snapshot", aliases: ["snap"], fields: () => ({}) },
  {
    word: "srst",
    text({ metrics }) {
      metrics.reset();
      return "Server stats reset.\n";
    },
    name: "stat_reset",
    changes: true,
    fields({ view }) {
      view.metrics.reset();
      return {};
    },
  },
  {
    word: "stat",
    text: stat,
    name: "stats",
    fields: ({ view }) => ({ ...serverStats(view), ...makeConnectionFields(view, false) }),
  },
  { name: "system_properties", aliases: ["sysp"], answersUnserved: "http", fields: systemProperties },
  { name: "voting_view", fields: votingView },
  { word: "wchs", text: wchs, name: "watch_summary", fields: watchSummary },
  { word: "wchc", text: wchc, name: "watches", fields: watches },
  {
    word: "wchp",
    text: (view) => listWatchesByPath(view, "data"),
    name: "watches_by_path",
    fields: watchesByPath,
  },
  { name: "zabstate", answersUnserved: "http", fields: zabState },
  // Apache does not have the following four-letter words.
  { word: "wchl", text: (view) => listWatchesByPath(view, "child") },
  { word: "traf", text: (view) => `${JSON.stringify(view.traffic())}\n` },
  { word: "apiv", text: apiv },
  { word: "ftfl", text: ftfl },
  { word: "lgif", text: lgif },
  { word: "rqld", text: rqld },
  { word: "ydld", text: ydld },
] as const satisfies readonly AdminCommand[];
