import { beforeEach, expect, test } from "bun:test";
import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { howToStart, ownServerData } from "../../../../../cli/lib/kit/files/own_server_data.ts";
import { makeTempDir } from "../../../../kit/temporary.ts";

let directory: string;
beforeEach(() => directory = makeTempDir());

function writeLog(server: number, writtenS: number): void {
  const data = join(directory, "zoon-ensemble", String(server), "data", "version-2");
  mkdirSync(data, { recursive: true });
  writeFileSync(join(data, "log.1"), "");
  utimesSync(join(data, "log.1"), writtenS, writtenS);
}

test("without any data it is that of a single server", () => {
  expect(ownServerData(directory, "/none")).toBe(join(directory, "zoon-data"));
  mkdirSync(join(directory, "zoon-ensemble"));
  expect(ownServerData(directory)).toBe(join(directory, "zoon-data"));
});

test("of a local ensemble it is the server that wrote last, unless a single server has data here", () => {
  writeLog(1, 100);
  writeLog(2, 300);
  writeLog(3, 200);
  expect(ownServerData(directory)).toBe(join(directory, "zoon-ensemble/2/data"));
  mkdirSync(join(directory, "zoon-data"));
  expect(ownServerData(directory)).toBe(join(directory, "zoon-data"));
});

test("on a machine without local data it is that of the installed server", () => {
  const installed = join(directory, "zoo.cfg");
  writeFileSync(installed, "dataDir=/var/lib/zookeeper\n");
  expect(ownServerData(directory, installed)).toBe(installed);
  mkdirSync(join(directory, "zoon-data"));
  expect(ownServerData(directory, installed)).toBe(join(directory, "zoon-data"));
});

test("an installed server is started by its service, and others by zoon", () => {
  const installed = join(directory, "zoo.cfg");
  const service = join(directory, "zoon.service");
  expect(howToStart(installed, [service])).toContain('"zoon ensemble"');
  writeFileSync(installed, "dataDir=/var/lib/zookeeper\n");
  expect(howToStart(installed, [service])).toContain(`"zoon server ${installed}"`);
  writeFileSync(service, "");
  expect(howToStart(installed, [service])).toContain('"systemctl start zoon"');
});
