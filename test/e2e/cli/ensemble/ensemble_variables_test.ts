/** The variables of clients may be meant for other servers. A command still reaches those that it starts. */
import { join } from "node:path";
import { beforeAll, expect, test } from "bun:test";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

const other = makeTempDir();
const tlsOfOther = {
  ZOON_CA: join(other, "certificates", "ca.pem"),
  ZOON_CERT: join(other, "certificates", "client.pem"),
};
beforeAll(() =>
  runZoon(["ensemble", "1", "--tls", "--data-dir", other, "--", "true"], { mustSucceed: true })
);

const login = { ZOON_AUTH: "digest:bob:secret" };
/** A command fails if it uses either of these. */
const missingFiles = { ZOON_CA: "/no/such/file", ZOON_JAAS: "/no/such/file" };

const whoAmI = ["--", zoonBinary, "shell", "whoami"];

test.each<[string, string[], Record<string, string>]>([
  ["the certificates of another ensemble", [], tlsOfOther],
  ["the certificates of another ensemble, and --tls", ["--tls"], tlsOfOther],
  ["ZOON_AUTH for those other servers", [], { ...tlsOfOther, ...login }],
  ["ZOON_JAAS for those other servers", [], { ...tlsOfOther, ZOON_JAAS: "/no/such/file" }],
  ["a JAAS file in a JVM flag", [], {
    ...tlsOfOther,
    CLIENT_JVMFLAGS: "-Djava.security.auth.login.config=/no/such/file",
  }],
  ["a missing CA", [], { ZOON_CA: "/no/such/file" }],
  ["a missing properties file", [], { ZOON_CLIENT_CONFIGURATION: "/no/such/file" }],
  ["ZOON_TLS", [], { ZOON_TLS: "true" }],
  ["a flag of Apache's client", [], { JVMFLAGS: "-Dzookeeper.client.secure=true" }],
])("with %s, the command after -- connects without TLS and logins", async (_name, flags, env) => {
  const { code, out, err } = await runZoon(["ensemble", "1", ...flags, ...whoAmI], { env });
  expect({ code, out }).toEqual({ code: 0, out: "Auth scheme: User\nip: 127.0.0.1\n" });
  expect(err).toContain("the command runs without them, and without any logins");
});

test("the command after -- keeps the certificates and the login of its own ensemble", async () => {
  const { out, err } = await runZoon(["ensemble", "--data-dir", other, ...whoAmI], {
    env: { ...tlsOfOther, ...login },
  });
  expect(out).toContain("digest: bob");
  expect(out).toContain("x509: CN=client");
  expect(err).toBe("");
});

test("with a missing CA, the ensemble becomes ready, and its commands and its console work", async () => {
  const [dataDir, env] = [makeTempPath(), missingFiles];
  await using run = startZoon(["ensemble", "1", "--base-port", "0", "--data-dir", dataDir], { env });
  await run.line(/^ready/);
  const [url] = await run.line(/http:\/\/127\.0\.0\.1:\d+\//);
  await until("the console to read the root", async () => (await fetch(`${url}api/znode?path=/`)).ok);
  for (const word of ["status", "down"]) {
    expect(await runZoon(["ensemble", word, "--data-dir", dataDir], { env })).toMatchObject({ code: 0 });
  }
});

const bench = "bench --servers 1 --warmup 0s --ops 20 --connections 2 --workers 2 --keys 10 --json";

test("bench --servers ignores variables that ask for TLS, and refuses flags that do", async () => {
  const { code, err } = await runZoon(bench, { env: missingFiles });
  expect({ code, err }).toEqual({ code: 0, err: expect.stringContaining("the bench runs without them") });
  expect(await runZoon(`${bench} --tls`))
    .toMatchObject({ code: 2, err: expect.stringContaining("--servers starts servers without TLS") });
});

test("the workers of the bench get its flags for TLS", async () => {
  const dataDir = makeTempPath();
  const pathOf = (name: string) => join(dataDir, "certificates", `${name}.pem`);
  const flags = ["--ca", pathOf("ca"), "--cert", pathOf("client")];
  const load = "bench --warmup 0s --ops 20 --connections 2 --workers 2 --keys 10".split(" ");
  const onlyTls = ["--set", "enforce.auth.enabled=true", "--set", "enforce.auth.schemes=x509"];
  const ensemble = ["ensemble", "1", "--tls", "--data-dir", dataDir, ...onlyTls];
  expect(await runZoon([...ensemble, "--", zoonBinary, ...load, ...flags])).toMatchObject({ code: 0 });
});
