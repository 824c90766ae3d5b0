import { expect, test } from "bun:test";
import { resolveWorkerFiles, resolveWorkerVariables } from "../../../../src/io/workers/worker_paths.ts";

const resolve = (path: string) => `${process.cwd()}/${path}`;

function makeConfig(toPath: (name: string) => string) {
  const store = (name: string) => ({ key: name, path: toPath(name), passwordPath: toPath(`${name}.txt`) });
  const dialStores = { keyStore: store("client"), trustStore: store("servers") };
  return {
    tls: { keyStore: store("key"), trustStore: store("trust"), dialStores, revokedPath: toPath("crl") },
    auth: { sasl: { kerberos: { principal: "zk", keyTab: toPath("zk.keytab") } } },
  } as never;
}

test("each file that a worker reads gets an absolute path, and a step out of a link stays", () => {
  const absolute = makeConfig((name) => resolve(`link/../${name}`));
  expect(resolveWorkerFiles(makeConfig((name) => `link/../${name}`))).toEqual(absolute);
  expect(resolveWorkerFiles(absolute)).toEqual(absolute);
});

test.skipIf(process.platform === "win32")(
  "so do the variables of Kerberos, and a type before a path stays",
  () => {
    const env = {
      KRB5_CONFIG: "a.conf:/b.conf",
      KRB5_KTNAME: "FILE:zk.keytab",
      KRB5RCACHEDIR: "cache",
      OTHER: "x",
    };
    expect(resolveWorkerVariables(env)).toEqual({
      KRB5_CONFIG: `${resolve("a.conf")}:/b.conf`,
      KRB5_KTNAME: `FILE:${resolve("zk.keytab")}`,
      KRB5RCACHEDIR: resolve("cache"),
      OTHER: "x",
    });
    expect(resolveWorkerVariables({ KRB5_KTNAME: "MEMORY:keys" })).toEqual({ KRB5_KTNAME: "MEMORY:keys" });
  },
);
