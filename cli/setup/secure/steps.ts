import { join } from "node:path";
import { tlsLineNames } from "../../../src/admin/words/tls_lines.ts";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { adviseOnOpenPort, describeOpenPort, describePort, tryPorts } from "../../lib/status/port_probes.ts";
import { parsePairs, parseSrvrAnswer } from "../../lib/status/server_report.ts";
import { answerMs, type RestartedServers, type Step } from "./restarted_servers.ts";

/**
 * @param path Where the servers have their certificates.
 * @returns The three steps, each with the measurement that shows it done.
 */
export function buildSteps(ensemble: RestartedServers, securePort: number, path: string): readonly Step[] {
  const ca = join(path, "ca.pem");
  const tryPortsOf = async ({ host }: ServerAddress) => {
    const { ports } = await ensemble.findPorts();
    return await tryPorts(ports.filter((port) => port.host === host), answerMs, { needsTls: true });
  };
  return [
    {
      title: "each server understands TLS. Add these lines:",
      listInstructions: (file) => [
        `secureClientPort=${securePort}`,
        `ssl.keyStore.location=${file}`,
        `ssl.trustStore.location=${ca}`,
        "portUnification=true",
        `ssl.quorum.keyStore.location=${file}`,
        `ssl.quorum.trustStore.location=${ca}`,
      ],
      async findMissingSetting(server) {
        const finding = parseSrvrAnswer(await ensemble.askSrvrOverTls(server));
        if (finding.kind === "unreachable") return `its port ${securePort}: ${finding.problem}`;
        const plain = (await tryPortsOf(server))
          .find(({ kind, speaksTls, problem }) => kind === "election" && !speaksTls && problem === undefined);
        return plain === undefined
          ? null
          : `${describePort(plain)} does not speak TLS: it needs portUnification=true`;
      },
    },
    {
      title: "the servers connect to each other by TLS. Add this line:",
      listInstructions: () => ["sslQuorum=true"],
      async findMissingSetting(server) {
        const answer = await ensemble.askSrvrOverTls(server);
        const srvr = parsePairs(answer.kind === "text" ? answer.text : "", ": ");
        const dials = srvr.get(tlsLineNames.dialsByTls);
        if (dials === "false") return "it connects to other servers without TLS: it needs sslQuorum=true";
        if (dials === "true" || srvr.get("Mode") === "standalone") return null;
        // Apache's servers do not report sslQuorum, but only that setting refuses peers without TLS.
        const port = (await tryPortsOf(server)).find(({ kind }) => kind === "election");
        return port?.speaksTls && port.open !== "without TLS" ? null : undefined;
      },
    },
    {
      title: `the ports without TLS are closed. First move all clients to port ${securePort}. Then remove:`,
      listInstructions: () => [
        "portUnification=true",
        "clientPort=… and clientPortAddress=…, or what follows ; in the server.N lines",
      ],
      async findMissingSetting(server) {
        const open = (await tryPortsOf(server)).filter((port) => port.open !== undefined);
        return open.length === 0 ? null : `${describeOpenPort(open[0])}; ${adviseOnOpenPort(open[0])}`;
      },
    },
  ];
}
