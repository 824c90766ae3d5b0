import { expect, test } from "bun:test";
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { loadCommands } from "../../../../../cli/command_table.ts";
import { guesses } from "../../../../../cli/lib/kit/command_line/flag_guesses.ts";
import { findMisspeltFlag } from "../../../../../src/base/nearest.ts";
import { run } from "../../_run.ts";

const loadShown = async (first: string) => Object.values((await loadCommands(first)).groups).flat();

test.each([
  ["ensemble --servers 5", " ensemble 5"],
  ["ensemble --nodes=5", " ensemble 5"],
  ["ensemble -n 5", " ensemble 5"],
  ["ensemble --tls -n5", " ensemble 5"],
  ["ensemble --servers a,b", " ensemble N"],
  ["ensemble --detach", " ensemble &. To run it for one command, put that after --"],
  ["ensemble 5 -d", " ensemble &. To run it for one command, put that after --"],
  ["ensemble --port 3181", "mean --base-port?"],
  ["ensemble --dir x", "mean --data-dir?"],
  ["ensemble --host x", null],
  ["ensemble kill --nodes 1", null],
  ["bench --qps 100", "mean --rate?"],
  ["bench --total 100", "mean --ops?"],
  ["bench --reads 90", "mean --read-ratio?"],
  ["bench --port 2181", "use -s HOST:PORT"],
  ["bench --clients 10", "mean --connections?"],
  ["bench -clients 10", "mean --connections?"],
  ["bench -c 10", "mean --connections?"],
  ["bench -d 10", "mean one of --duration, --value-size?"],
  ["bench --size 10", "mean --value-size?"],
  ["bench -help", "mean --help?"],
  ["bench -t 4", null],
  ["bench check --rate 100", "mean --load?"],
  ["bench check --observers 1", null],
  ["server --port 2281", "mean --client-port?"],
  ["server --host ::", "mean --client-address?"],
  ["server --config zoo.cfg", " server zoo.cfg"],
  ["server --dir x", "mean one of --data-dir, --data-log-dir?"],
  ["server -Dzookeeper.snapCount=5", "mean --set?"],
  ["shell -hlocalhost ls /", "use -s HOST:PORT"],
  ["shell --host=zk1 ls /", "use -s HOST:PORT"],
  ["shell -c ls /", "without quotes: zoon shell ls /"],
  ["console -p 8080", "mean --port?"],
  ["upgrade-check -s zk1:2181", " upgrade-check zk1:2181"],
  ["recover-quorum --host zk1", null],
  ["-H zk1 shell", "use -s HOST:PORT after the command"],
  ["-s zk1 ls /", "use -s HOST:PORT after the command"],
  ["-s zk1 shell", "Put -s after the command: zoon shell -s …"],
  ["--json status", "Put --json after the command: zoon status --json …"],
  ["shell --wait", "mean --wait-for-connection?"],
  ["shell --command-timeout 5s", null],
  ["health --wait", null],
  ["watch --wait /a", null],
  ["lock --wait 5 /a", "mean --timeout?"],
  ["lock --dial-timeout 5s /a", null],
  ["status --dial-timeout 5s", "mean --timeout?"],
  ["barrier --override /a", null],
  ["console --password x", "mean --password-file?"],
  ["console --hostname x", "mean --host-name?"],
  ["console --bind ::", "to listen on, use --host"],
  ["bench --connect zk1", "mean --connections? To name the server"],
  ["backup status --file saved", " backup status saved"],
  ["lock --file x /a", null],
  ["recover-quorum -f zoo.cfg", " recover-quorum zoo.cfg"],
  ["recover-quorum --force zoo.cfg", "mean --yes?"],
  ["recover-quorum --force=false zoo.cfg", null],
  ["recover-quorum --yes=no zoo.cfg", null],
  ["txn-log -f log.1", null],
])("zoon %s is refused, with the hint %j", async (line, hint) => {
  const words = line.split(" ");
  const { err, exitCode } = await run(await loadShown(words[0]), words);
  expect([exitCode, /^error: unknown option '.*'\n(?:\((.*)\)\n)?\(-h prints/.exec(err)?.slice(1)]).toEqual([
    2,
    [hint === null ? undefined : expect.stringContaining(hint)],
  ]);
});

test("each guess stands for a flag, an argument or a command that exists", async () => {
  const listNames = (command: CommandUnknownOpts): (string | undefined)[] => [
    command.name(),
    ...command.options.map(({ long }) => long),
    ...command.registeredArguments.map((each) => `<${each.name()}>`),
    ...command.commands.flatMap(listNames),
  ];
  const names = ["zoon", "--version", ...(await loadShown("--help")).flatMap(listNames)];
  expect(guesses.flatMap(({ meant }) => meant).filter((name) => !names.includes(name))).toEqual([]);
});

test.each([
  ["--jsn", "--json", true],
  ["--jsom", "--json", true],
  ["--tsl", "--tls", true],
  ["--dataDir=x", "--data-dir", true],
  ["--conectons", "--connections", true],
  ["--conn", "--connections", true],
  ["--port", "--cert", false],
  ["--max", "--mix", false],
  ["--date", "--rate", false],
  ["--servers", "--observers", false],
  ["--observers", "--servers", false],
  ["--client-cert", "--client-port", false],
])("%s is taken for a misspelt %s: %p", (word, flag, isMisspelt) => {
  expect(findMisspeltFlag(word, ["-s", flag])).toBe(isMisspelt ? flag : null);
});
