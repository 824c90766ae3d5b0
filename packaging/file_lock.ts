/**
 * Locks between processes. SQLite provides them, because its locks work on every platform, and the system
 * releases them when their holder dies.
 */
import { Database, SQLiteError } from "bun:sqlite";
import { mkdirSync } from "node:fs";
import { dirname } from "node:path";

/**
 * Takes a lock, which lasts until the result is disposed of.
 *
 * @param file It is created if it is missing, and stays.
 * @param waitMs How long the thread blocks while another has the lock.
 * @returns Undefined if the other still has it then.
 */
export function tryLock(file: string, waitMs: number): Disposable | undefined {
  mkdirSync(dirname(file), { recursive: true });
  const database = new Database(file);
  try {
    database.run(`PRAGMA busy_timeout = ${waitMs}`);
    database.run("PRAGMA journal_mode = OFF");
    database.run("BEGIN IMMEDIATE");
    return database;
  } catch (error) {
    database.close();
    if (error instanceof SQLiteError && error.code === "SQLITE_BUSY") return undefined;
    throw error;
  }
}
