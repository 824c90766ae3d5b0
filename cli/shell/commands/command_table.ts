/** All commands of the shell. Help, parser and completion are derived from this table. */
import type { ShellCommand } from "../session/shell_command.ts";
import { getAclCommand, setAclCommand } from "./acl.ts";
import { createCommand } from "./create.ts";
import { deleteCommand } from "./delete.ts";
import { deleteAllCommand } from "./delete_all.ts";
import { copyCommand, moveCommand } from "./copy.ts";
import { digestCommand } from "./digest.ts";
import { duCommand } from "./du.ts";
import { editCommand } from "./edit.ts";
import { configCommand, reconfigCommand } from "./config.ts";
import { existsCommand } from "./exists.ts";
import { findCommand } from "./find.ts";
import { getCommand } from "./get.ts";
import { getAllChildrenNumberCommand } from "./get_all_children_number.ts";
import { helpCommand, quitCommand } from "./help.ts";
import { historyCommand, redoCommand } from "./history.ts";
import { lsCommand } from "./ls.ts";
import { cdCommand, clearCommand, pwdCommand } from "./cd_pwd_clear.ts";
import { delQuotaCommand, listQuotaCommand, setQuotaCommand } from "./quota.ts";
import {
  beginCommand,
  checkCommand,
  commitCommand,
  echoCommand,
  expectCommand,
  rollbackCommand,
  sleepCommand,
} from "./script.ts";
import {
  addAuthCommand,
  closeCommand,
  connectCommand,
  getEphemeralsCommand,
  whoAmICommand,
} from "./session.ts";
import { sessionsCommand } from "./sessions.ts";
import { ensembleCommand, statusCommand } from "./status_and_ensemble.ts";
import { syncCommand } from "./sync.ts";
import { versionCommand } from "./version.ts";
import { setCommand } from "./set.ts";
import { statCommand } from "./stat.ts";
import { exportCommand } from "./export.ts";
import { importCommand } from "./import.ts";
import { treeCommand } from "./tree.ts";
import { waitCommand } from "./wait.ts";
import { addWatchCommand, printWatchesCommand, removeWatchesCommand } from "./watches.ts";

/** The commands, in the order in which the help lists them within each family. */
export const commandTable: readonly ShellCommand[] = [
  lsCommand,
  getCommand,
  setCommand,
  editCommand,
  createCommand,
  statCommand,
  existsCommand,
  deleteCommand,
  deleteAllCommand,
  treeCommand,
  findCommand,
  duCommand,
  copyCommand,
  moveCommand,
  exportCommand,
  importCommand,
  getAllChildrenNumberCommand,
  getEphemeralsCommand,
  beginCommand,
  checkCommand,
  commitCommand,
  rollbackCommand,
  expectCommand,
  waitCommand,
  sleepCommand,
  echoCommand,
  addWatchCommand,
  removeWatchesCommand,
  printWatchesCommand,
  getAclCommand,
  setAclCommand,
  addAuthCommand,
  digestCommand,
  whoAmICommand,
  setQuotaCommand,
  listQuotaCommand,
  delQuotaCommand,
  statusCommand,
  sessionsCommand,
  ensembleCommand,
  syncCommand,
  configCommand,
  reconfigCommand,
  cdCommand,
  pwdCommand,
  clearCommand,
  connectCommand,
  closeCommand,
  historyCommand,
  redoCommand,
  versionCommand,
  helpCommand,
  quitCommand,
];
