import { describe, expect, test } from "bun:test";
import { LineError } from "../../../src/base/text.ts";
import { findKerberosSection, findLoginUser, parseJaas, resolveJaasPath } from "../../../src/config/jaas.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { readPasswords } from "../../../src/config/jaas_file.ts";
import { countCases } from "../../kit/runner/quick_run.ts";

test("sections, modules and options are read as Java reads them", () => {
  const config = parseJaas(`/* users
     of the ensemble */
    Server {
      org.apache.zookeeper.server.auth.DigestLoginModule required
      user_bob="bob secret"  // a comment
      "user_x y"="a\\"b\\\\c";
    };
    Client { com.sun.security.auth.module.Krb5LoginModule OPTIONAL
      useKeyTab=true keyTab="/home/zk\${/}zk.keytab" useKeyTab=false; Other required; };`);
  expect([...config.keys()]).toEqual(["Server", "Client"]);
  const [login] = config.get("Server")!;
  expect(login.module).toBe("org.apache.zookeeper.server.auth.DigestLoginModule");
  expect([...login.options]).toEqual([["user_bob", "bob secret"], ["user_x y", 'a"b\\c']]);
  const [kerberos, other] = config.get("Client")!;
  expect([...kerberos.options]).toEqual([["useKeyTab", "false"], ["keyTab", "/home/zk/zk.keytab"]]);
  expect(other).toEqual({ module: "Other", options: new Map() });
});

describe("what Java refuses is refused, with line and reason", () => {
  test.each([
    ['Server {\n M required\n a="b"\n}', 4, 'expected an option or ;, found "}"'],
    ["Server { M required; }", 1, "expected ;, found the end of the file"],
    ["Server { M needed; };", 1, "expected required, requisite"],
    ["# comment", 1, 'expected a section\'s name, found "#"'],
    ["Server { M required port=12; };", 1, "values with digits or symbols must be in double quotes"],
    ['Server { M required a="b\n"; };', 1, "a string is not closed"],
    ["A { M required; };\nA { M required; };", 2, "section A appears twice"],
    ['A { M required a="${no.such}"; };', 1, "use a literal value"],
    ["A { };", 1, "section A has no login module"],
    ["/* A", 1, "a comment is not closed"],
  ])("%j", (text, line, message) => {
    try {
      parseJaas(text);
      throw new Error("it was taken");
    } catch (error) {
      expect(error).toBeInstanceOf(LineError);
      expect((error as LineError).message).toContain(message);
      expect((error as LineError).line).toBe(line);
    }
  });
});

test("nonsense neither hangs nor throws anything but a LineError", () => {
  const random = seededRandom(3);
  const pieces = [
    "Server",
    "{",
    "}",
    ";",
    "=",
    '"',
    '"a"',
    "required",
    "//",
    "/*",
    "*/",
    "\n",
    "\\",
    "${",
    " ",
    "é",
    "\0",
    "7",
  ];
  for (let round = 0; round < countCases(20_000); round++) {
    let text = "";
    for (let piece = random.uint32() % 24; piece > 0; piece--) {
      text += pieces[random.uint32() % pieces.length];
    }
    try {
      parseJaas(text);
    } catch (error) {
      expect(error).toBeInstanceOf(LineError);
    }
  }
});

test("a string with many beginnings of properties and no end is read only once", () => {
  const value = "${".repeat(200_000);
  expect(parseJaas(`A { M required a="${value}"; };`).get("A")?.[0].options.get("a")).toBe(value);
});

test("a string has Java's escapes, as Java 17 reads them", () => {
  const text = String
    .raw`S { M required a="\101\60\7x" b="\477\400\1234" c="\a\b\f\v\n\r\t\q\8" d="\\x\"y\0"; };`;
  const [{ options }] = parseJaas(text).get("S")!;
  expect([...options.values()]).toEqual(["A0\x07x", "'7 0S4", "\x07\b\f\v\n\r\tq8", '\\x"y\0']);
});

const readModules = (options: string) => parseJaas(`S { Krb5LoginModule required ${options}; };`).get("S")!;

test.each(['password="p"', 'username="" password="p"', 'username="u"'])("%s is no login", (options) => {
  expect(findLoginUser(readModules(options))).toHaveProperty("problem");
});

test("only options that begin with user_ are users, and a keytab needs useKeyTab", () => {
  const modules = readModules('debug=true keyTab="/k" user_bob="secret"');
  expect(readPasswords(modules)).toEqual({ bob: "secret" });
  expect(findKerberosSection(modules)!.keyTab).toBeUndefined();
});

test.each([["/a%20b", "/a%20b"], ["file:/a%20b", "/a b"]])("the file %s has the path %s", (named, path) => {
  expect(resolveJaasPath(named, () => undefined)).toBe(path);
});

test("a misplaced password is not repeated, and one in quotes is never a sign", () => {
  expect(() => readModules('user_bob "secret"')).toThrow("found something else");
  expect(() => readModules('user_bob "=" "secret"')).toThrow(LineError);
});

test("a file over 1 MiB is refused", () => {
  expect(() => parseJaas(" ".repeat(2 ** 20 + 1))).toThrow("longer than");
});
