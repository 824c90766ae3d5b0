/** A line is refused if bash would do something with it that this shell does not. All else is data. */
import { describe, expect, test } from "bun:test";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { complete } from "../../../../../cli/shell/prompt/completion.ts";
import { checkScripts } from "../../../../../cli/shell/script/check_script.ts";
import { runAll } from "../../../../../cli/shell/script/run_script.ts";
import { readLine } from "../../../../../cli/shell/script/statement.ts";
import { Variables } from "../../../../../cli/shell/script/variables.ts";
import { quoteWord } from "../../../../../cli/shell/words/quoting.ts";
import { Chance } from "../../../../kit/memory/chance.ts";
import { countCases } from "../../../../kit/runner/quick_run.ts";
import { MemoryServer } from "../../memory_server.ts";
import { FakeTree, fakeZooKeeper } from "../fake_zookeeper.ts";
import { shellOn } from "../shell_on.ts";

const given = new Map([["v", "1"]]);
const scope = {
  commands: commandTable,
  isLine: true,
  isInTransaction: false,
  currentZnode: "/",
  names: ["v"],
};
const read = (line: string) => readLine(line, new Variables(given).lookup, scope)!;
const splitRows = (text: TemplateStringsArray) =>
  text.raw[0].replaceAll("%", "`").replaceAll("@{", "${").trim().split("\n").map((row) =>
    row.trim().split(/ {2,}/)
  );

// In these tables, % stands for a backtick, and @{ for the start of a variable in braces.
const refused = splitRows`
  set /a O'Brien                          a quote inside a word
  set /a {'a':1}                          a quote inside a word
  set /a \\nas\x                          a backslash outside quotes
  set /a D:\logs\                         a backslash outside quotes
  set /a "{\"$ref\":1}"                   $ref is not set
  set /a "{"name":"Ann"}"                 between two quoted parts
  set /a '{"a": "O'Hara", "b": "L'Aq"}'   between two quoted parts
  set /a "say "élan" now" or never        between two quoted parts
  set /a "$v"x"$v"                        between two quoted parts
  get '/a'1'b'                            between two quoted parts
  set /a "a"b;c                           ; is not an operator
  set /a "a"\b                            a backslash outside quotes
  set /a $'a\0b'                          a zero byte
  set /a $PASSWORD                        $PASSWORD is not set; --var PASSWORD=VALUE sets it
  set /a $V                               did you mean $v?
  set /a @{name}                          $name is not set
  set /a "x $name"                        $name is not set
  set /a \$name                           a backslash outside quotes
  set /a Outer$Inner                      $Inner is not set
  set /a {"a":"$name"}                    $name is not set
  set /a ["$name"]                        $name is not set
  set /a {"$ref":"#/$defs/a"}             $defs is not set
  set /a {"$ref":"$ref"}                  $ref is not set
  set /a {"@{key}":1}                     $key is not set
  set /a {"\$ref":1}                      a quote inside a word
  set /a "{\"a\": \"$name\"}"             $name is not set
  get $path                               $path is not set
  wait /a --data=$name                    $name is not set
  set /a "$(date)"                        bash expands $(
  set /a @{v:-80}                         bash expands @{
  set /a "costs $5"                       bash expands $5
  set /a $2b$10$abc                       bash expands $2
  set /a $@                               bash expands $@
  set /a $?                               bash expands $?
  set /a $$                               bash expands $$
  set /a $$v                              bash expands $$
  set /a {"a":"$1"}                       bash expands $1
  set /a %date%                           bash expands %
  set /a "%date%"                         bash expands %
  echo a && echo b                        && is not an operator
  echo a | cat                            | is not an operator
  create /a &                             & is not an operator
  set /a 1;                               ; is not an operator
  set /a 1&                               & is not an operator
  set /a "a;b";                           ; is not an operator
  set /a {"a":1};                         ; is not an operator
  create /a;create /b                     ; is not an operator
  create /a&&create /b                    && is not an operator
  create /a||true                         || is not an operator
  cd /a;b                                 ; is not an operator
  create /a >file                         > is not an operator
  echo a >>file                           > is not an operator
  create /a 2>&1                          2> is not an operator
  create /a &>file                        &> is not an operator
  set /a <file                            write: set /a -f file
  deleteall --if-exists /jobs>/dev/null   > is not an operator
  deleteall --if-exists /a&>/dev/null     > is not an operator
  deleteall --if-exists /jobs/a\(1\)      a backslash outside quotes
  create /f |cat                          | is not an operator
  create /f ;ls                           ; is not an operator
  create /f &&ls                          && is not an operator
  set /a $v:"$v"                          a quote inside a word
  set /a @{v}:'x'                         a quote inside a word
  set /a D:\x2d                           one byte only in quotes
  set /a D:\x5cdir                        one byte only in quotes
  set /a "dir=C:\temp"                    \t in double quotes
  set /a "C:\run"                         \r in double quotes
  set /a "[1, \"$ref\"]"                  $ref is not set
  deleteall --if-exists "/jobs/*"         not a pattern
  set /a <<EOF                            < is not an operator
  create /"$v"                            a quote inside a word
  create /'x y'                           a quote inside a word
  create /a'x'                            a quote inside a word
  create /app-"my name"                   a quote inside a word
  export /a day-"$v".json                 a quote inside a word
  connect zk1:2181/"$v"                   a quote inside a word
  set /a a\;b                             a backslash outside quotes
  set /a a\|b                             a backslash outside quotes
  set /a {\"a\":1}                        a quote inside a word
  set /a [\"a\"]                          a quote inside a word
  set /a it\'s                            a quote inside a word
  set /a \                                does not join two lines
  set /a one\                             does not join two lines
  set /a C:\x64                           one byte only in quotes
  set /a \xff                             one byte only in quotes
  set /a "C:\temp"                        \t in double quotes
  set /a "C:\new"                         \n in double quotes
  set /a "\d\t"                           \t in double quotes
  set /a "{\"a\":\"x\ny\"}"               \n in double quotes
  create /{a,b}                           {a,b} is not expanded
  create /{1..3}                          {1..3} is not expanded
  export /a ~/out/                        ~ is not expanded
  set /a -f ~/data                        ~ is not expanded
  deleteall --if-exists /a/*              not a pattern
  delete --if-exists /a/b*                not a pattern
  wait --gone /a/*                        not a pattern
  wait --children 0 /a/*                  not a pattern
  get /a /b                               it takes one path
  ls /a b                                 it takes one path
  stat /a /b                              it takes one path
  find /a -name 'b*' -delete              it has no -delete
  find /a -not -e                         it has no -not
  find -newermt /a                        it has no -newermt
`;

/** A word, and its data if that differs. */
const stored = splitRows`
  {"$ref":"a"}
  [{"$gt":1},{"$lt":2}]
  a>b
  |1|2|
  ^\d+$
  $.a
  $[0]
  k=v;x=y
  a=1;b=2;
  jdbc:mysql://db/x?a=1&b=2
  a|b
  >=1.2
  <=5
  a->b
  <a>b</a>
  <default>
  {"a":"x\"y;\\"}
  C:\temp
  CORP\ann
  \d+\.\d+
  {a,b}
  ~/bin
  #red
  'it'\''s'                               it's
  'it'"'"'s'                              it's
  "$v"s                                   1s
  "$v"_"$v"                               1_1
  "@{v}x@{v}"                             1x1
  "a"$v"b"                                a1b
  '/a b'c/d                               /a bc/d
  "a"/"b"                                 a/b
  "costs \$5"                             costs $5
  "\%a\%"                                 %a%
  $'a\x41\''                              aA'
  \'                                      '
  a\ b                                    a b
  {"a":"$v","b":$v}                       {"a":"1","b":1}
  {"$ref":"C:\\x64"}
  *
  "$v;"                                   1;
  "a > b && c"                            a > b && c
  "\x41\x24x\x60"                         A$x%
  "\d\x24"                                \d$
  "C:\\temp"                              C:\temp
  '$x %y% \; "C:\temp";'                  $x %y% \; "C:\temp";
`;

describe.each(["file", "prompt"] as const)("from a %s", (source) => {
  test.each(refused)("%s is refused", async (line, message) => {
    const tree = new FakeTree().add("/a");
    const { run, seen } = shellOn(fakeZooKeeper(tree), { source }, given);
    expect([await run(line), tree.requests, seen.out]).toEqual([2, [], ""]);
    // A script names the rule, but no part of the data.
    if (source === "prompt") expect(seen.err).toContain(message);
    expect(seen.err).toContain(" was not run: ");
  });
});

test("the check of a script takes each of those lines for a mistake", async () => {
  const found = await checkScripts(refused.map(([line]) => ["cd /", "echo $v", line]), commandTable, given);
  expect(found).toMatchObject(
    refused.map(([, message]) => [{ line: 3, isMistake: true, message: expect.stringContaining(message) }]),
  );
});

test.each([
  ...stored.map(([word, data = word]) => [word, data]),
  [String.raw`"a\tb"`, "a\tb"],
  [String.raw`"a:\n  b: 1"`, "a:\n  b: 1"],
  [String.raw`"s3a:\nbucket: x"`, "s3a:\nbucket: x"],
  [String.raw`"us-east-1a:\r\n  w: 1"`, "us-east-1a:\r\n  w: 1"],
  [String.raw`"a:\r\n  w: 1"`, "a:\r\n  w: 1"],
  [String.raw`"[1] \"a\tb\""`, '[1] "a\tb"'],
  [String.raw`"{\"a\": \"x\\\"y\"}\n"`, '{"a": "x\\"y"}\n'],
])("%s is stored without a warning", async (word, data) => {
  const client = await new MemoryServer().connect();
  const { run, seen } = shellOn(client, {}, given);
  expect([await run(`set -p /a ${word}`), seen.err, (await client.getData("/a")).text]).toEqual([
    0,
    "",
    data,
  ]);
});

test.each([
  "/a&b",
  "/a|b",
  "/hiveserver2/uri=h:1;version=4",
  "/{shard}",
  "/~",
  "/a->b",
  "/<default>",
  "/v>=1",
  "/a(1)",
  "/CORP\\ann",
])("%s is a path", (path) => {
  expect(read(`create ${path}`)).toMatchObject({ call: { operands: [{ text: path }] }, warnings: [] });
});

test.each(["'/a/*'", '"/a/\\x2a"'])("%s names a znode with a star", (word) => {
  expect(read(`deleteall --if-exists ${word}`)).toMatchObject({ call: { operands: [{ text: "/a/*" }] } });
});

test.each(splitRows`
  set /a jdbc://"$v":3306         "jdbc://\"$v\":3306"    "jdbc://$v:3306"
  find /a --name='*.json'         --name ''\''*.json'\'''    --name '*.json'
  set /a zk1:2181\,zk2:2181       'zk1:2181\,zk2:2181'    'zk1:2181,zk2:2181'
  set /a a\x3bb                   'a;b'    'a\x3bb'
  set /a C:\x64                   'C:\x64'
  set /a O'Brien                  "O'Brien"
  set /a k="a b"                  'k="a b"'    'k=a b'
  set /a "$v costs $5"            "$v costs \$5"
  set /a "a\n%b%"                 $'a\n%b%'
  set /a "C:\temp"                $'C:\temp'    'C:\temp'
  set /a &a=$v&b=2                "&a=$v&b=2"
  delete --if-exists /$v/*        "/$v/"'*'
`)("%s is offered a word for each meaning", (line, ...offers) => {
  const { message } = (read(line) as { error: Error }).error;
  expect([...message.match(/(?<=, write: ).*/g)!]).toEqual(offers);
});

test.each([
  "set /a 'it's fine'",
  "create /a 'it's fine'",
  "wait /a --data 'it's fine'",
  "set /a 'tis Ann's book 'x'",
  'set /a "say "hello world" now"',
  'set /a "{"name":"Ann"}"',
  'set /a "{"$ref":1}"',
])("%s is offered no word, since its quotes may be data", (line) => {
  expect((read(line) as { error: Error }).error.message).not.toMatch(/write: |in quotes: /);
});

test("--check goes on after a quote that is not closed, and the check before a run does not", async () => {
  const script = ["set /a O'Brien", "set /b D'Arcy", "echo $v"];
  const check = (checkOnly: boolean) => checkScripts([script], commandTable, given, "file", checkOnly);
  expect(await check(true)).toMatchObject([[{ line: 1 }, { line: 2 }]]);
  expect(await check(false)).toMatchObject([[{ line: 1 }]]);
});

test("--check does not show the further lines of a quote that is not closed", async () => {
  const script = ['set /a "-----BEGIN KEY-----', "MIIEsecret", "key = secret", '-----END KEY-----"', "get"];
  const [findings] = await checkScripts([script], commandTable, new Map());
  const data = "This is no command. It may belong to the open quote in line 1";
  expect(findings.map(({ message }) => message === data)).toEqual([false, true, true, true, false]);
});

test("a variable that the environment has is not advised with its value", async () => {
  process.env.DB_PASSWORD = "sesame";
  const { run, seen } = shellOn(fakeZooKeeper(new FakeTree()));
  await run("set /a $DB_PASSWORD");
  await run("set /a pw=$DB_PASSWORD");
  expect(seen.err.match(/--var \S+/g)).toEqual(["--var DB_PASSWORD", "--var NAME"]);
});

test.each(["set", "create"])("%s offers JSON with blanks as it was typed", (command) => {
  for (const json of ['{"a": "b"}', '{"a": "b c", "d": "x:y:z"}', '[1, "a"]']) {
    expect((read(`${command} /a ${json}`) as { error: Error }).error.message).toContain(
      `: ${command} /a '${json}'`,
    );
  }
});

test.each([
  "set /db open sesame",
  "set /db sesame 12",
  "create /db open sesame",
  "create /db open ses:ame",
  "create /db open sesame now",
  "set /db -sesame",
  "set /db -vsesame",
  "set /db --sesame",
  "set /db open$sesame",
  "set /db open'sesame",
  'set /db open"sesame"',
  "set /db sesame; ls /",
  "set /db open | sesame",
  "set /db <sesame",
  "expect /db open sesame",
  "wait /db --data open sesame",
  "wait /db --data=open sesame",
  "set /d'b 'sesame",
])("a script does not repeat the data of %s", async (line) => {
  const { interpreter, seen } = shellOn(fakeZooKeeper(new FakeTree().add("/db")));
  expect(await runAll(interpreter, [line])).not.toBe(0);
  expect(seen.err).not.toMatch(/ses:?ame/);
});

test("not even the prompt shows a login", async () => {
  const { run, seen } = shellOn(fakeZooKeeper(new FakeTree()), { source: "prompt" }, given);
  expect(await run('addauth digest admin:"$v"')).toBe(2);
  expect(seen.err).toBe(
    "This line was not run: bash would drop a quote inside a word, and zkCli would keep it\n" +
      "If it is data, quote the whole word as in bash\n",
  );
});

test.each(["set /a 'one", "delete /base/'one", "nonsense 'one"])(
  "%s ends a script, also with -k",
  async (line) => {
    const tree = new FakeTree().add("/a", "/b");
    const { interpreter, seen } = shellOn(fakeZooKeeper(tree));
    expect(await runAll(interpreter, ["get /a # it's fine", "get # it's wrong", line, "delete /b", "'"]))
      .toBe(2);
    expect([tree.nodes.has("/b"), seen.err]).toEqual([true, expect.stringContaining("2 of 3 lines failed")]);
  },
);

test.each(["get /a /b", "ls /a b", "find /a -delete"])(
  "a single command refuses an extra operand: %s",
  async (line) => {
    const { interpreter, seen } = shellOn(fakeZooKeeper(new FakeTree().add("/a")), { source: "words" });
    expect([await interpreter.runWords(line.split(" ")), seen.out]).toEqual([2, ""]);
  },
);

test("an operator that may be data gets both remedies", () => {
  expect(read("set /a k=v;")).toMatchObject({
    error: {
      message: expect.stringMatching(/line of its own\nIf it is data, write: 'k=v;'$/),
    },
  });
});

test.each(["set /a '$x' y", 'set /a `a "b\\tc"'])("the advice for %s can run", (line) => {
  const { error } = read(line) as { error: Error };
  expect(read(/in quotes: (.*)/.exec(error.message)![1])).toHaveProperty("call");
});

test("each completion of Tab is accepted, and names its znode", async () => {
  const pieces = [..." \"'\\$`;&|<>{},*#~=-:!(anxtC1é", "..", "$v", "${v}", "\\x41", "&&", "C:\\", '{"'];
  for (let seed = 1; seed <= countCases(20_000); seed++) {
    const chance = new Chance(seed);
    const name = Array.from({ length: chance.whole(1, 6) }, () => chance.pick(pieces)).join("");
    if (name === "..") continue;
    const command = chance.pick(["get", "deleteall --if-exists", "wait --gone"]);
    const [quote, start] = [chance.pick(["", '"', "'"]), chance.pick(["", "/"])];
    const list = (path: string) => Promise.resolve(path === "/" ? [name] : []);
    const { hits: [hit] } = await complete(`${command} ${quote}${start}`, commandTable, list, "/");
    expect(read(`${command} ${hit}${quote && hit[0]}`), `seed ${seed}: ${hit}`)
      .toMatchObject({ call: { operands: [{ text: `/${name}` }] }, warnings: [] });
    expect(read(`set /a ${quoteWord(name)}`), `seed ${seed}`).toMatchObject({
      call: { data: new TextEncoder().encode(name) },
    });
  }
});

// With a pattern that takes quadratic time, such a word would take hours.
test.each([
  '{"$ref":1},',
  '"$a',
  "${a.",
  '$"',
  "{",
  "{a,",
  "<",
  "->",
  "1",
  ";",
  "'",
  "\\",
  "\\ ",
  " ",
  "[ ",
  "'a'",
  '"',
  "$'",
  "a' ",
  "\\\\",
  ";a",
])(
  "a word of a million characters is checked in linear time: %s",
  (piece) => {
    const text = piece.repeat(1_000_000 / piece.length);
    const isOneWord = !/^\[? $/.test(piece);
    for (
      const line of isOneWord
        ? [`set /a [${text}x`, `set /a ${text}x`, `get /${text}x`]
        : [`set /a "[${text}$."`]
    ) {
      expect(read(line).command).not.toBeNull();
    }
  },
);
