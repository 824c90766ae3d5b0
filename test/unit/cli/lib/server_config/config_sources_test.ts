import { describe, expect, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { collectConfigSources } from "../../../../../cli/lib/server_config/config_sources.ts";
import { CliError, ExitCode } from "../../../../../cli/lib/kit/errors.ts";
import { ConfigError, loadServerConfig } from "../../../../../src/config/zoo_cfg.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

describe("the flags of zoon server", () => {
  test("override --set, which overrides the file", () => {
    const { overrides } = collectConfigSources(undefined, {
      set: ["tickTime=1", "jute.maxbuffer = 2 "],
      tickTime: "3",
      fourLetterWords: "*",
    });
    expect(overrides).toEqual([
      { key: "tickTime", value: "1", where: "--set", override: true },
      { key: "jute.maxbuffer", value: "2", where: "--set", override: true },
      { key: "tickTime", value: "3", where: "--tick-time", override: true },
      { key: "4lw.commands.whitelist", value: "*", where: "--four-letter-words", override: true },
    ]);
  });

  test("make a configuration", () => {
    const { config } = loadServerConfig(
      collectConfigSources(undefined, {
        clientPort: "0",
        dataDir: "/d",
        id: "7",
        set: ["snapCount=9"],
      }),
    );
    expect(config.client).toEqual({ host: "127.0.0.1", port: 0 });
    expect(config.storage).toMatchObject({ dataDir: "/d", snapshotEveryTxns: 9 });
    expect(config.serverId).toBe(7);
  });

  test("name directories from where the command is given: only in a file a relative one is worth a warning", () => {
    const storageOf = (flags: object) => {
      const { config, notices } = loadServerConfig(
        collectConfigSources(undefined, { ...flags }),
      );
      return [config.storage.dataDir, config.storage.dataLogDir, notices.length];
    };
    const [data, logs] = [resolve("data"), resolve("../logs")];
    expect(storageOf({ dataDir: "data", dataLogDir: "../logs" })).toEqual([data, logs, 0]);
    expect(storageOf({ set: ["dataDir=data", "dataLogDir = ../logs"] })).toEqual([data, logs, 0]);
    for (const flags of [{ dataDir: "" }, { set: ["dataDir="] }]) {
      expect(() => storageOf(flags)).toThrow(ConfigError);
    }
  });

  test("recognize a command of zkServer.sh", () => {
    for (const word of ["start", "status"]) {
      expect(() => collectConfigSources(word)).toThrow(
        `"${word}" is a zkServer.sh command. With Zoon, "zoon server`,
      );
    }
  });

  test("that are malformed are wrong usage", () => {
    for (
      const flags of [{ set: ["=1"] }, { set: ["tickTime"] }, { id: "x" }, { id: "-1" }, { dataDir: "~/zk" }]
    ) {
      const error = (() => {
        try {
          collectConfigSources(undefined, { ...flags });
        } catch (caught) {
          return caught;
        }
      })();
      expect(error).toBeInstanceOf(CliError);
      expect((error as CliError).exitCode).toBe(ExitCode.usage);
    }
  });
});

describe("the file", () => {
  test("is read from disk; one that is missing or a directory is refused by name", () => {
    const directory = makeTempDir();
    const path = join(directory, "zoo.cfg");
    writeFileSync(path, "dataDir=/data\ntickTime=17\n");
    expect(loadServerConfig(collectConfigSources(path)).config.tickMs).toBe(17);

    const missing = join(directory, "none.cfg");
    expect(() => loadServerConfig(collectConfigSources(missing))).toThrow(
      new ConfigError([{ where: missing, rule: "there is no such file" }]),
    );
    const nested = join(directory, "dir.cfg");
    mkdirSync(nested);
    expect(() => loadServerConfig(collectConfigSources(nested))).toThrow(
      `${nested}: this is a directory: specify a file in it, such as zoo.cfg`,
    );
  });
});

test.each([
  ["a", "a/", true],
  ["a", "link", true],
  ["a/new/zk", "link/new/zk", true],
  ["missing", "dangling", true],
  ["a", "a/log", false],
  ["a/one", "link/other", false],
  ["a", "loop", false],
])("dataDir=%s and dataLogDir=%s are one directory: %p", (dataDir, dataLogDir, isSame) => {
  const top = makeTempDir();
  mkdirSync(join(top, "a"));
  for (const [name, target] of Object.entries({ link: "a", dangling: "missing", loop: "loop" })) {
    symlinkSync(target, join(top, name));
  }
  const zooCfg = join(top, "zoo.cfg");
  writeFileSync(zooCfg, `clientPort=1\ndataDir=${top}/${dataDir}\ndataLogDir=${top}/${dataLogDir}`);
  const { storage } = loadServerConfig(collectConfigSources(zooCfg)).config;
  expect(storage.dataLogDir).toBe(`${top}/${isSame ? dataDir : dataLogDir}`);
});
