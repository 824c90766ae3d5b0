import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { readCredentials } from "../../../../../cli/lib/connect/credentials.ts";
import { collectPrinted } from "../../../../kit/printed.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

const directory = makeTempDir();

const file = (name: string, text: string | Uint8Array) => {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
};
const jaas = file(
  "jaas.conf",
  `Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="b: s"; };
Tools { org.apache.zookeeper.server.auth.DigestLoginModule required username="eve" password="e"; };
Half { org.apache.zookeeper.server.auth.DigestLoginModule required username="secretive"; };
`,
);
const bob = { username: "bob", password: "b: s" };

test("credentials of scheme sasl log in, all others are sent", () => {
  expect(readCredentials({ auth: ["digest:u:p", "sasl:bob:b: s"] }, {})).toEqual({
    auth: [{ scheme: "digest", auth: "u:p" }],
    sasl: bob,
  });
  expect(readCredentials({}, { ZOON_AUTH: "sasl:bob:b: s\n" }).sasl).toEqual(bob);
  expect(readCredentials({ auth: ["digest:u:p"] }, {}).sasl).toBeUndefined();
});

test("a JAAS file names the user, by flag, variable or the properties of Apache's client", () => {
  expect(readCredentials({ jaas }, {}).sasl).toEqual(bob);
  expect(readCredentials({}, { ZOON_JAAS: jaas }).sasl).toEqual(bob);
  const properties = (more: string) => ({
    ZOON_CLIENT_CONFIGURATION: file(
      "client.properties",
      `java.security.auth.login.config=${jaas}\n${more}\n`,
    ),
  });
  expect(readCredentials({}, properties("")).sasl).toEqual(bob);
  expect(readCredentials({}, properties("zookeeper.sasl.clientconfig=Tools")).sasl).toMatchObject({
    username: "eve",
  });
  expect(readCredentials({}, properties("zookeeper.sasl.client=false")).sasl).toBeUndefined();
  expect(readCredentials({ auth: ["sasl:ada:x"], jaas }, {}).sasl).toMatchObject({ username: "ada" });
});

test.each([
  [{ auth: ["sasl:secret"] }, "sasl:user:password"],
  [{ auth: ["sasl:a:secret", "sasl:b:secret"] }, "one sasl login"],
  [{ jaas: file("broken.conf", "Client {\n password=1secret;") }, "broken.conf:2: "],
  [{ jaas: file("empty.conf", "") }, "empty.conf: section Client does not exist"],
  [{ jaas: join(directory, "none") }, "cannot read"],
  [
    {
      jaas: file("keytab.conf", 'Client { Krb5LoginModule required useKeyTab=true keyTab="/none/keytab"; };'),
    },
    "cannot read /none/keytab: ",
  ],
])("a mistake in %p is told without a secret", (flags, message) => {
  let told = "";
  try {
    readCredentials(flags, {});
  } catch (error) {
    told = String(error);
  }
  expect(told).toContain(message);
  expect(told).not.toContain("secret");
});

test("files that PowerShell wrote, or that came out of a variable, are read", () => {
  const saved = (name: string, text: string) =>
    file(name, Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le"));
  expect(readCredentials({ authFile: saved("auth.txt", "# bob\n  sasl:bob:b: s\n") }, {}).sasl).toEqual(bob);
  expect(readCredentials({ jaas: saved("client.conf", readFileSync(jaas, "utf8")) }, {}).sasl).toEqual(bob);
  const inOneLine = file("line.conf", readFileSync(jaas, "utf8").replaceAll("\n", "\\n"));
  expect(readCredentials({ jaas: inOneLine }, {}).sasl).toEqual(bob);
});

test.each([
  ["bob:secret ", "ends with white space"],
  ["bob:secret\n", "ends with white space"],
  [":secret", "the user name is empty"],
])("the login %j is kept, with a warning that has no secret", (auth, warning) => {
  using printed = collectPrinted();
  expect(readCredentials({ auth: [`digest:${auth}`] }, {}).auth).toEqual([{ scheme: "digest", auth }]);
  expect(printed.err).toContain(warning);
  expect(printed.err).not.toContain("secret");
});

test.each(["digest:bob:", "digest::", "digest:"])(
  "%s is refused from each source, except in zkCli.sh",
  (login) => {
    using printed = collectPrinted();
    const problem = "the password is empty";
    expect(() => readCredentials({ auth: [login] }, {})).toThrow(`--auth: ${problem}`);
    expect(() => readCredentials({ authFile: file("empty.txt", `${login}\r\n`) }, {})).toThrow(problem);
    expect(() => readCredentials({}, { ZOON_AUTH: `digest:a:b\n${login}` })).toThrow(`ZOON_AUTH: ${problem}`);
    expect(printed.err).toBe("");
    expect(readCredentials({ isZkCli: true }, { ZOON_AUTH: login }).auth).toHaveLength(1);
  },
);

test.each(["digest:bob:secret:", "digest:bob::", "digest:token", "sasl:bob:", "ip:"])(
  "%s is accepted",
  (login) => {
    using _ = collectPrinted();
    expect(() => readCredentials({ auth: [login] }, {})).not.toThrow();
  },
);

test("zkCli.sh gets no warning for a digest login with neither a user name nor a colon", () => {
  using printed = collectPrinted();
  readCredentials({ isZkCli: true, auth: ["digest:"] }, {});
  expect(printed.err).toBe("");
});
