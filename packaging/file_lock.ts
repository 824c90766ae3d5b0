/**
 * Locks between processes. SQLite provides them, because its locks work on every platform, and the system
 * releases them when their holder dies.
 */
import { Database, SQLiteError } from "bun:sqlite";
import { mkdirSync } from "node:fs";
import { dirname } from "node:path";

/**
 * Blocks the thread until it has the lock.
 *
 * @param file It is created if it is missing, and stays.
 * @throws {Error} If another process holds the lock for longer than `timeoutMs`.
 */
export function takeLock(file: string, timeoutMs: number): Disposable {
  mkdirSync(dirname(file), { recursive: true });
  const database = new Database(file);
  try {
    database.run(`PRAGMA busy_timeout = ${timeoutMs}`);
    database.run("PRAGMA journal_mode = OFF");
    database.run("BEGIN IMMEDIATE");
    return database;
  } catch (error) {
    database.close();
    if (!(error instanceof SQLiteError) || error.code !== "SQLITE_BUSY") throw error;
    throw new Error(`Another process has held the lock ${file} for ${timeoutMs / 1000} s`);
  }
}
