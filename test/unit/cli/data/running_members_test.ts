import { expect, test } from "bun:test";
import { type AddressInfo, createServer } from "node:net";
import { findRunningMembers } from "../../../../cli/data/backup/running_members.ts";
import { load } from "../../../kit/config/load_config.ts";

test("other members that listen for elections count as running, and this server does not", async () => {
  const listeners = [createServer(), createServer()];
  for (const listener of listeners) {
    await new Promise<void>((done) => listener.listen(0, "127.0.0.1", done));
  }
  const [own, other] = listeners.map((listener) => (listener.address() as AddressInfo).port);
  const cfg = [
    ...["dataDir=/data", "clientPort=2181", "initLimit=5", "syncLimit=2"],
    ...[`server.1=127.0.0.1:2:${own}`, `server.2=127.0.0.1:3:${other}`, "server.3=127.0.0.1:4:1"],
  ].join("\n");
  expect(await findRunningMembers(load({ cfg, serverId: 1 }).config)).toEqual([
    `server.2 (127.0.0.1:${other})`,
  ]);
  for (const listener of listeners) listener.close();
  expect(await findRunningMembers(load({ cfg: "dataDir=/data\nclientPort=2181" }).config)).toEqual([]);
});
