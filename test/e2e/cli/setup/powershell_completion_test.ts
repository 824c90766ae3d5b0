/** The completion script in a real PowerShell. Anybody may choose a znode's name, so it must stay text. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { runProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { zoonBinary } from "../../../kit/processes/zoon.ts";

/** Presses Tab at the `^` of each line, and prints the later arguments that each completion leads to. */
const script = `
Set-StrictMode -Version Latest
zoon completion powershell | Out-String | Invoke-Expression
function Show-Words { ConvertTo-Json -Compress @($args | Select-Object -Skip 2) }
foreach ($line in $env:LINES_TYPED | ConvertFrom-Json) {
  $cursor = $line.IndexOf('^')
  $line = $line.Remove($cursor, 1)
  # The prompt, too, takes an error for no completion.
  $found = try { TabExpansion2 $line $cursor } catch { @{ CompletionMatches = @() } }
  $results = foreach ($match in $found.CompletionMatches) {
    $done = $line.Remove($found.ReplacementIndex, $found.ReplacementLength)
    Invoke-Expression ($done.Insert($found.ReplacementIndex, $match.CompletionText) -replace '^zoon', 'Show-Words')
  }
  "[$($results -join ',')]"
}`;

const names = [..." ;$'\"`(){},#@&|<>*[‘’‚‛“”–\u00a0é"].map((char) => `a${char}b`)
  .concat("a;Get-Date;", "a$(Get-Date)", "a’;Get-Date;‘", "a';Get-Date;'").sort();

const paths = [...names.map((name) => `/q/${name}`), "/q/a b/c d", "/q/a’b/c"];

/** Stands in for the servers, since Tab waits only briefly for them. It offers each path with the prefix. */
const zoonWithPaths = `#!/bin/sh
[ "$4" = get ] || exec "$ZOON" "$@"
[ $# = 5 ] && printf '%s\\n' "$PATHS" | while read -r path; do
  case $path in "$5"*) printf '%s\\t\\n' "$path" ;; esac
done
echo :4`;

/** As npm's zoon.ps1, which PowerShell prefers, it passes `$args` on. */
const npmScript = '& "$PSScriptRoot/zoon" $args';

test.skipIf(process.platform === "win32" || Bun.which("pwsh") === null).each([
  ["Standard", "zoon"],
  ["Legacy", "zoon"],
  ["Standard", "zoon.ps1"],
  ["Legacy", "zoon.ps1"],
])(
  "PowerShell inserts each completion as one argument, with %s passing of arguments to %s",
  async (passing, program) => {
    const bin = makeTempDir();
    writeFileSync(join(bin, "zoon"), zoonWithPaths, { mode: 0o755 });
    if (program !== "zoon") writeFileSync(join(bin, program), npmScript, { mode: 0o755 });
    const get = (...paths: string[]) => paths.map((path) => [path]);
    const cases: [string, string[][]][] = [
      ["zoon shell get /q/a^", get(...paths)],
      ["zoon shell get '/q/a b'^", get("/q/a b", "/q/a b/c d")],
      ["zoon shell get '/q/a b/^'", get("/q/a b/c d")],
      ["zoon shell get '/q/a b/^", get("/q/a b/c d")],
      ['zoon shell get "/q/a b/c^"', get("/q/a b/c d")],
      ["zoon shell get /q/a` b/^", get("/q/a b/c d")],
      ["zoon shell get '/q/a’’b/^'", get("/q/a’b/c")],
      ["zoon shell get '/q/a*^'", get("/q/a*b")],
      ["zoon shell get /q/a,^", []],
      ["zoon shell get /none^", []],
      ["zoon shell get ^ last", paths.map((path) => [path, "last"])],
      ["zoon shell get /q/a*^xyz", get("/q/a*b")],
      ["zoon status -s zk1 --js^", [["zk1", "--json"]]],
      ["zoon server --json --log-level=d^", get("--log-level=debug")],
    ];
    const { out, err } = await runProcess(
      ["pwsh", "-NoProfile", "-Command", `$PSNativeCommandArgumentPassing = '${passing}'; ${script}`],
      {
        env: {
          PATH: `${bin}:${process.env.PATH}`,
          ZOON: zoonBinary,
          PATHS: paths.join("\n"),
          LINES_TYPED: JSON.stringify(cases.map(([line]) => line)),
          POWERSHELL_TELEMETRY_OPTOUT: "1",
        },
      },
    );
    expect(err).toBe("");
    expect(out.trim().split("\n").map((line, at) => [cases[at][0], JSON.parse(line)])).toEqual(cases);
  },
);
