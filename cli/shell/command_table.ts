/** All commands of the shell. Help, parser and completion are derived from this table. */
import type { ShellCommand } from "./shell_command.ts";
import { getAclCommand, setAclCommand } from "./commands/acl.ts";
import { createCommand } from "./commands/create.ts";
import { deleteCommand } from "./commands/delete.ts";
import { deleteAllCommand } from "./commands/delete_all.ts";
import { copyCommand, moveCommand } from "./commands/copy.ts";
import { digestCommand } from "./commands/digest.ts";
import { duCommand } from "./commands/du.ts";
import { editCommand } from "./commands/edit.ts";
import { configCommand, reconfigCommand } from "./commands/config.ts";
import { existsCommand } from "./commands/exists.ts";
import { findCommand } from "./commands/find.ts";
import { getCommand } from "./commands/get.ts";
import { getAllChildrenNumberCommand } from "./commands/get_all_children_number.ts";
import { helpCommand, quitCommand } from "./commands/help.ts";
import { historyCommand, redoCommand } from "./commands/history.ts";
import { lsCommand } from "./commands/ls.ts";
import { cdCommand, clearCommand, pwdCommand } from "./commands/cd_pwd_clear.ts";
import { delQuotaCommand, listQuotaCommand, setQuotaCommand } from "./commands/quota.ts";
import {
  beginCommand,
  checkCommand,
  commitCommand,
  echoCommand,
  expectCommand,
  rollbackCommand,
  sleepCommand,
} from "./commands/script.ts";
import {
  addAuthCommand,
  closeCommand,
  connectCommand,
  getEphemeralsCommand,
  whoAmICommand,
} from "./commands/session.ts";
import { ensembleCommand, statusCommand } from "./commands/status_and_ensemble.ts";
import { syncCommand } from "./commands/sync.ts";
import { versionCommand } from "./commands/version.ts";
import { setCommand } from "./commands/set.ts";
import { statCommand } from "./commands/stat.ts";
import { exportCommand } from "./commands/export.ts";
import { importCommand } from "./commands/import.ts";
import { treeCommand } from "./commands/tree.ts";
import { waitCommand } from "./commands/wait.ts";
import { addWatchCommand, printWatchesCommand, removeWatchesCommand } from "./commands/watches.ts";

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
