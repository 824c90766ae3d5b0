import { chooseDefaultServers } from "../../lib/server_config/installed_server.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { askOrExplain } from "../../lib/connect/diagnosis.ts";
import { sendFourLetterWord } from "../../lib/connect/four_letter_word.ts";
import type { InstalledAddresses } from "../../lib/connect/which_server/installed_addresses.ts";
import { expandServerNames, readConnectionString } from "../../lib/connect/server_addresses.ts";
import { chooseStyler, type Paint, supportsCursorMovement } from "../../lib/kit/text/style.ts";
import { checkFiles } from "../../lib/checks/file_checks.ts";
import { type Finding, groupByRemedy } from "../../lib/status/finding.ts";
import { checkLog } from "../../lib/checks/log_checks.ts";
import { findStandaloneServers } from "../../lib/checks/member_checks.ts";
import { checkOpenPorts } from "../../lib/checks/open_port_checks.ts";
import { checkQuorumPorts } from "../../lib/checks/quorum_port_check.ts";
import { checkServers } from "../../lib/checks/server_checks.ts";
import { addLocalRemedy } from "../../lib/status/local_remedy.ts";
import { watchMismatchCounts } from "../../lib/status/mismatch_count.ts";
import { examineServer } from "../../lib/status/server_evidence.ts";
import type { DoctorFlags } from "./command.ts";

/** Timeout for the first reply. That reply is small, so a short timeout detects a frozen server quickly. */
const firstAnswerMsMax = 2000;
const answerMsMax = 5000;

const severities = ["error", "warning", "note"] as const;
const styles = { error: "red", warning: "yellow", note: "dim" } as const;

/**
 * Examines files, servers or both, and prints what it found.
 *
 * @returns 0 when nothing was found, 1 for warnings, 2 for errors.
 */
export async function runDoctor(flags: DoctorFlags): Promise<number> {
  const { zooCfg, server, log, timeout = answerMsMax, json } = flags;
  const findings = zooCfg === undefined ? [] : await checkFiles(zooCfg, timeout);
  /**
   * Even as notes, these rule out "Nothing found": warnings in a log, and signs that the servers asked are
   * not one whole ensemble.
   */
  const doubts = log === undefined ? [] : await checkLog(log);
  if ((zooCfg === undefined && log === undefined) || server !== undefined) {
    const hosts = server ??
      await chooseDefaultServers((installed) => doubts.push(...findUnaskedMembers(installed)));
    const addresses = await expandServerNames(readConnectionString(hosts).servers);
    const ask: typeof sendFourLetterWord = (address, word) =>
      word === "srvr"
        ? askOrExplain(address, word, flags.timeout ?? firstAnswerMsMax)
        : sendFourLetterWord(address, word, timeout);
    const replies = await Promise.all(addresses.map(async (address) => {
      const first = await examineServer(address, timeout, undefined, ask);
      // The server's role changed between two four-letter words, so the replies are inconsistent.
      const isMixed = !first.isServing && (first.report !== undefined || first.figures?.has("server_state"));
      return isMixed ? await examineServer(address, timeout, undefined, ask) : first;
    }));
    const watched = await watchMismatchCounts(addresses, replies, timeout);
    const evidence = await addLocalRemedy(addresses, watched, timeout);
    // Skip servers that did not answer: they would only time out again.
    const answering = addresses.filter((_, at) => evidence[at].problem === undefined);
    const ports = await Promise.all([
      checkQuorumPorts(addresses, evidence, timeout),
      checkOpenPorts(answering, evidence, timeout),
    ]);
    findings.push(...checkServers(evidence), ...ports.flat());
    doubts.push(...findStandaloneServers(evidence));
  }
  const isWell = doubts.length === 0 && findings.every(({ severity }) => severity === "note");
  findings.push(...doubts);
  findings.sort((one, other) => severities.indexOf(one.severity) - severities.indexOf(other.severity));
  writeOut(
    json === true
      ? `${JSON.stringify({ findings })}\n`
      : formatFindings(findings, isWell, chooseStyler(supportsCursorMovement())),
  );
  const worst = findings[0]?.severity ?? "note";
  return { note: 0, warning: 1, error: 2 }[worst];
}

/** @returns A note if the installed zoo.cfg does not lead to every member, as in a pod with TLS. */
function findUnaskedMembers({ all, memberCount }: InstalledAddresses): Finding[] {
  const asked = all.split(",").length;
  return asked >= memberCount ? [] : [{
    severity: "note",
    where: "ensemble",
    seen:
      `could ask only ${asked} of the ${memberCount} members: zoo.cfg has no separate client address for the others`,
    advice: "name all members with -s. If other machines can reach only their TLS ports, add --ca and --cert",
  }];
}

function formatFindings(findings: readonly Finding[], isWell: boolean, paint: Paint): string {
  const lines = groupByRemedy(findings).flatMap((group) => [
    ...group.map(({ severity, where, seen }) => `${paint(styles[severity], severity)}  ${where}: ${seen}\n`),
    `       → ${group[0].advice}\n`,
  ]);
  return `${isWell ? "Nothing found.\n" : ""}${lines.join("")}`;
}
