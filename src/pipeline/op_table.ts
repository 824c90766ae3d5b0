import type { Op } from "./op.ts";
import { closeSession } from "./ops/close_session.ts";
import { checkNotExists, checkStat } from "./ops/conditions.ts";
import { create, create2, createContainer, createIfNotExists, createTTL } from "./ops/create.ts";
import { deleteOp, tryRemove } from "./ops/delete.ts";
import { exists } from "./ops/exists.ts";
import { getACL } from "./ops/get_acl.ts";
import { filteredList, listWithStatAndData } from "./ops/filtered_list.ts";
import { getAllChildrenNumber } from "./ops/get_all_children_number.ts";
import { getChildren, getChildren2 } from "./ops/get_children.ts";
import { getChildrenPart } from "./ops/get_children_part.ts";
import { getChildrenRecursive } from "./ops/get_children_recursive.ts";
import { getData } from "./ops/get_data.ts";
import { getEphemerals } from "./ops/get_ephemerals.ts";
import { multi } from "./ops/multi.ts";
import { multiRead } from "./ops/multi_read.ts";
import { reconfig } from "./ops/reconfig.ts";
import { removeRecursive } from "./ops/remove_recursive.ts";
import { setACL } from "./ops/set_acl.ts";
import { setData } from "./ops/set_data.ts";
import { setWatches, setWatches2 } from "./ops/set_watches.ts";
import { sync } from "./ops/sync.ts";
import { addWatch, checkWatches, removeWatches } from "./ops/watches.ts";
import { whoAmI } from "./ops/who_am_i.ts";

/**
 * Every operation that a client may send, except ping, auth and sasl, which connections answer themselves.
 * `check` is allowed only in a multi, and `deleteContainer` is sent only by the server itself.
 */
const ops: readonly Op[] = [
  addWatch,
  checkNotExists,
  checkStat,
  checkWatches,
  closeSession,
  create,
  create2,
  createContainer,
  createIfNotExists,
  createTTL,
  deleteOp,
  exists,
  filteredList,
  getACL,
  getAllChildrenNumber,
  getChildren,
  getChildren2,
  getChildrenPart,
  getChildrenRecursive,
  getData,
  getEphemerals,
  listWithStatAndData,
  multi,
  multiRead,
  reconfig,
  removeRecursive,
  removeWatches,
  setACL,
  setData,
  setWatches,
  setWatches2,
  sync,
  tryRemove,
  whoAmI,
];

const codeMax = 1024;
const table: (Op | undefined)[] = new Array<Op | undefined>(codeMax).fill(undefined);
for (const op of ops) if (op.code >= 0) table[op.code] = op;

/** @returns The operation with this opcode; undefined if no client may send it. */
export function findOp(code: number): Op | undefined {
  return code >= 0 && code < codeMax ? table[code] : code === closeSession.code ? closeSession : undefined;
}
