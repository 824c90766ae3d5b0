import { expect, test } from "bun:test";
import type { Connection } from "../../../src/serving/connection.ts";
import { ConnectionTable } from "../../../src/serving/connection_table.ts";
import { load } from "../../kit/config/load_config.ts";

test.each([["maxCnxns", true], ["maxClientCnxns", false]])(
  "%s=2 refuses a third connection, and one from another address: %p",
  (key, refusesOthers) => {
    const table = new ConnectionTable(load({ cfg: `dataDir=/data\n${key}=2` }).config.limits);
    const remoteAddress = "127.0.0.1";
    const connect = () => {
      expect(table.findRefusalReason(remoteAddress)).toBeNull();
      const connection = { socket: { remoteAddress } } as Connection;
      table.add(connection);
      return connection;
    };
    table.remove(connect());
    const [first, second] = [connect(), connect()];
    // A connection frees its place only once.
    table.remove(first);
    table.remove(first);
    connect();
    expect(table.findRefusalReason(remoteAddress)).toContain(key);
    expect(table.findRefusalReason("127.0.0.2") !== null).toBe(refusesOthers);
    table.onSessionAdmitted(second);
    expect([table.size, table.sessionCount]).toEqual([2, 1]);
  },
);
