/**
 * The scripts that `zoon completion` prints. `zoon complete` answers them with a line for each word, then a
 * tab and its description. The last line is `:0` if the shell should offer files, else `:4`.
 *
 * Each script calls the program as it was typed, such as `./zoon`: it may not be on the PATH. In Bash and
 * Zsh, `eval` expands a `~` or an alias in that one word.
 *
 * Anybody may choose a znode's name, so each shell must quote what it inserts.
 */

/** The script for Bash. It needs no bash-completion package, and runs on the Bash 3.2 of macOS. */
const bash = `# Completion of zoon's commands, flags and paths for Bash.
_zoon_complete() {
  local word program=\${1:-zoon}
  COMPREPLY=()
  set -- complete --bash "$COMP_WORDBREAKS" -- "\${COMP_LINE:0:COMP_POINT}"
  while IFS= read -r word; do
    case $word in
      :4) compopt +o default 2>/dev/null ;;
      :0 | "") ;;
      *) COMPREPLY+=("\${word%%$'\\t'*}") ;;
    esac
  done <<<"$(eval "$program"' "$@"' 2>/dev/null)"
  return 0
}
complete -o default -F _zoon_complete zoon
`;

const zsh = `#compdef zoon
# Completion of zoon's commands, flags and paths for Zsh.
_zoon() {
  local line word
  local -a lines offers
  # Inside an open quote, PREFIX has no backslashes to remove.
  [[ -n $compstate[quote] ]] && word=$PREFIX || word=\${(Q)PREFIX}
  set -- complete -- "\${(@Q)words[2,CURRENT-1]}" "$word"
  lines=("\${(@f)$(eval "$words[1]"' "$@"' 2>/dev/null)}")
  [[ $word == --*=* ]] && compset -P 1 '*='
  for line in "\${(@)lines[1,-2]}"; do
    word=\${\${line%%$'\\t'*}//\\\\/\\\\\\\\}
    line=\${line#*$'\\t'}
    offers+=("\${word//:/\\\\:}\${line:+:$line}")
  done
  if [[ $lines[-1] == :0 ]]; then _files; else _describe zoon offers; fi
}
if [[ $funcstack[1] == _zoon ]]; then
  _zoon "$@"
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit -i }
  compdef _zoon zoon
fi
`;

const fish = `# Completion of zoon's commands, flags and paths for fish.
function __zoon_complete
    set -l words (commandline -opc)
    set -l program (string replace -r -- '^~/' "$HOME/" $words[1])
    set -l typed (commandline -ct)
    set -l word (string unescape -- "$typed")
    set -l flag (string match -r -- '^--[^=]*=' "$word")
    set -l lines ($program complete -- $words[2..-1] "$word" 2>/dev/null)
    if test "$lines[-1]" = :0
        __fish_complete_path (string replace -r -- '^--[^=]*=' '' "$word") | string replace -r -- '^' "$flag"
    else
        string match -v -- :4 $lines | string replace -r -- '^' "$flag"
    end
end
complete -c zoon -e
complete -c zoon -f -a '(__zoon_complete)'
`;

const powershell = String.raw`# Completion of zoon's commands, flags and paths for PowerShell.
Register-ArgumentCompleter -Native -CommandName zoon, zoon.exe, zoon.cmd -ScriptBlock {
    param($wordToComplete, $command, $cursor)
    # Only within this block: not every element has a Value.
    Set-StrictMode -Off
    $elements = @($command.CommandElements | Where-Object { $_.Extent.StartOffset -lt $cursor })
    $words = @($elements | ForEach-Object { if ($_.Value -is [string]) { $_.Value } else { $_.Extent.Text } })
    if ($elements[-1].Extent.EndOffset -lt $cursor) { $words += '' }
    # PowerShell would replace only what follows the comma.
    elseif ($elements[-1].Value -isnot [string] -and $words[-1].Contains(',')) { return '' }
    # Of a word without quotes, only the part before the cursor counts.
    elseif ($elements[-1].Extent.Text -ceq $words[-1]) {
        $words[-1] = $words[-1].Substring(0, $cursor - $elements[-1].Extent.StartOffset)
    }
    $flag = [regex]::Match($words[-1], '^--[^=]+=').Value
    # Before version 7.3, an empty argument gets lost.
    if ($words[-1] -eq '' -and $PSNativeCommandArgumentPassing -in $null, 'Legacy') { $words[-1] = '""' }
    $program, [array]$rest = $words
    $encoding = [Console]::OutputEncoding
    try {
        [Console]::OutputEncoding = [Text.UTF8Encoding]::new()
        $lines = @(& $program complete '--' @rest 2>$null)
    } finally {
        [Console]::OutputEncoding = $encoding
    }
    # Without any result, PowerShell offers files. An empty one cancels the completion.
    if ($lines.Count -eq 1 -and $lines[0] -eq ':4') { return '' }
    foreach ($line in $lines | Select-Object -SkipLast 1) {
        $word, $about = $line -split '\t', 2
        $text = $flag + $word
        if ($text -notmatch '^[\w/.:=-]+$') {
            $text = "'" + [Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($text) + "'"
        }
        [Management.Automation.CompletionResult]::new($text, $word, 'ParameterValue', "$about ")
    }
}
`;

export const scripts = { bash, zsh, fish, powershell } as const;
