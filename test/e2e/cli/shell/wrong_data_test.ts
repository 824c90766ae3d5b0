/** Mistakes in the system's shell that would store or delete the wrong data, and correct lines like them. */
import { describe } from "bun:test";
import { testRows } from "../../flag_rows.ts";
import { useShellFixture } from "../../shell_harness.ts";

const fixture = useShellFixture();

async function prepare() {
  await fixture.zk.create("/db").catch(() => {});
  await fixture.zk.setData("/db", "old");
  return { ZOON_SERVER: fixture.server.address };
}

/** Prints the exit code of a line, and then the data of /db. */
const attempt = (line: string) => `${line} || echo "exit $?"; zoon shell get --json /db | cut -d, -f2`;
const [kept, emptied] = ['"data":"old"', '"data":""'];

describe("empty input", () => {
  const refusal = `…was empty, so /db keeps its data…exit 1 | ${kept}`;
  testRows(prepare, [
    [attempt(": | zoon shell set /db -f -"), 0, refusal],
    [attempt(": | zoon shell set -p --if-different /db -f /dev/stdin"), 0, refusal],
    [attempt("echo | zoon shell set -b /db -f -"), 0, refusal],
    [
      attempt('echo "$UNSET" | zoon shell set /db -f -'),
      0,
      `…only a line feed, so /db keeps…exit 1 | ${kept}`,
    ],
    [attempt("echo > one; zoon shell set /db -f - < one"), 0, '"data":"\\n"'],
    [attempt("echo Cg== | zoon shell set -b /db -f -"), 0, '"data":"\\n"'],
    ["zoon shell < .", 2, "zoon: cannot read stdin: it is a directory, not a script"],
    [attempt("zoon shell set /db -f - < /dev/null"), 0, refusal],
    [attempt("mkfifo fifo; : > fifo & zoon shell set /db -f fifo"), 0, refusal],
    [attempt("printf 'begin\\nset /db -f -\\ncommit' > s.zk; : | zoon shell -f s.zk"), 0, refusal],
    [attempt(": > empty; zoon shell set /db -f - < empty"), 0, emptied],
    [attempt(": > empty; zoon shell set /db -f empty"), 0, emptied],
    [attempt("zoon shell set /db -f /dev/null"), 0, emptied],
    [
      attempt('zoon shell set /db ""; : | zoon shell set /db -f -'),
      0,
      `Standard input was empty… | ${emptied}`,
    ],
    [": | zoon shell create /new -f -", 0, "Standard input was empty… | Created /new"],
    [": | zoon shell set -p /missing -f -", 0, "Standard input was empty, so empty data is used…"],
    [attempt(": | zoon --as-script zkCli.sh set /db -f -"), 0, `… | ${emptied}`],
  ]);
});

describe("a lone dash", () => {
  const refusal = "zoon: The data is a lone -, so nothing was written…";
  testRows(prepare, [
    [attempt("echo new | zoon shell set /db -"), 0, `${refusal} | exit 2 | ${kept}`],
    ["zoon shell create -p /dash/a - world:anyone:r", 2, refusal],
    ["zoon shell set /db - --", 2, refusal],
    [attempt("zoon shell set -- /db -"), 0, '"data":"-"'],
    [attempt("zoon shell set /db -- -; zoon shell expect /db -"), 0, '"data":"-"'],
    [attempt("echo 'set /db -' | zoon shell"), 0, '"data":"-"'],
    [attempt("zoon --as-script zkCli.sh set /db -"), 0, '… | "data":"-"'],
  ]);
});

describe("-s HOST after the command, with ZOON_SERVER", () => {
  testRows(prepare, [
    [attempt("zoon shell set /db $UNSET -s zk1:2181"), 0, `…does not name the server…exit 2 | ${kept}`],
    [attempt("zoon shell set -s /db zk1:2181"), 0, 'cZxid… | "data":"zk1:2181"'],
    [attempt("zoon shell set /db -s -- zk1:2181"), 0, 'cZxid… | "data":"zk1:2181"'],
    ["zoon shell create /w- -s zk1:2181", 0, "zk1:2181 is taken as data… | Created /w-0…"],
  ]);
});

describe("get into a file", () => {
  const store = (bytes: string) => `printf '${bytes}' > data; zoon shell set /db -f data`;
  const mark = "\\342\\200\\253";
  testRows(prepare, [
    [`${store(`{"a":"${mark}x\\\\n"}`)}; zoon shell get /db > got; echo >> data; cmp data got`, 0, ""],
    [`${store(`${mark}\\033`)}; zoon shell get /db`, 0, "\\xe2\\x80\\xab\\x1b"],
    [`${store("a\\377")}; zoon shell get /db`, 0, "a\\xff"],
  ]);
});

describe("restore --delete at the root", () => {
  const restore =
    'zoon shell create --if-missing /shop; zoon shell set -p /shop/a 1; zoon backup save "$DATA" saved; ' +
    "zoon shell create --if-missing /kafka; zoon restore saved --delete";
  testRows(async () => ({ ...await prepare(), DATA: fixture.server.dataDir }), [
    [`${restore} --path /shop --to /$UNSET || zoon shell exists /kafka`, 0, "…refuses to delete …/kafka…"],
    [`zoon shell delete --if-exists /kafka; ${restore} --path /`, 0, "…deleted  /kafka…"],
  ]);
});
