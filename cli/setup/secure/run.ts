import { basename, join } from "node:path";
import { formatServer, type ServerAddress } from "../../../src/client/connection_string.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { findNamedServers } from "../../lib/connect/which_server/target.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { getProgramName } from "../../lib/kit/self.ts";
import { lookUpSrv, readConnectionString } from "../../lib/connect/server_addresses.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { adviseOnOpenPort, describeOpenPort, describePort, tryPorts } from "../../lib/status/port_probes.ts";
import { type Certificates, prepareCertificates } from "./certificates.ts";
import { answerMs, RestartedServers, type Step } from "./restarted_servers.ts";
import { buildSteps } from "./steps.ts";
import type { SecureFlags } from "./command.ts";

/**
 * @returns 0 when the last step is done, and no port of any member answers without a certificate.
 * @throws {CliError}
 */
export async function runSecure(directory: string, flags: SecureFlags): Promise<ExitCode> {
  const hosts = findNamedServers(flags.server)?.servers;
  if (hosts === undefined) throw wrongUsage("name all servers: -s host:port,host:port…");
  const servers = await lookUpSrv(readConnectionString(hosts).servers);
  const names = [...new Set(servers.map(({ host }) => host))];
  const certificates = await prepareCertificates(directory, names);
  const ensemble = new RestartedServers(servers, flags.securePort, certificates.tls);
  await ensemble.requireAllServing();
  const members =
    (await ensemble.findPorts()).membership?.servers.map(({ addresses }) => addresses[0].host) ?? [];
  if (members.length > servers.length) {
    throw wrongUsage(
      `the ensemble has ${members.length} members (${members.join(", ")}): name all of them with -s`,
    );
  }

  const steps = buildSteps(ensemble, flags.securePort, flags.path);
  const first = await findFirstStep(steps, servers, flags.step ?? 1);
  if (first === 1) writeOut(formatCopyInstructions(certificates, names, flags.path));
  for (const [at, step] of steps.entries()) {
    if (at + 1 < first) continue;
    writeOut(`\nStep ${at + 1} of ${steps.length}: ${step.title}\n`);
    for (const name of names) {
      const file = join(flags.path, basename(certificates.ofHosts.get(name) ?? `${name}.pem`));
      writeOut(
        `\n  zoo.cfg of ${name}:\n${step.listInstructions(file).map((line) => `    ${line}\n`).join("")}`,
      );
    }
    writeOut("\n");
    await ensemble.restartEach(step);
  }

  const tried = await requireInsecurePortsClosed(ensemble);
  const identity = `--ca ${quoteForShell(certificates.ca)} --cert ${quoteForShell(certificates.client)}`;
  writeOut(`
All servers use TLS. ${tried} ports were tried, and none answers without a certificate. Clients connect with one:

  ${getProgramName()} shell ${identity} -s ${formatServer(ensemble.toSecureAddress(servers[0]))} ls /
`);
  return ExitCode.done;
}

/**
 * @param asked The steps before this one count as done, unless a server shows that they are not.
 * @returns A step from 1 on.
 */
async function findFirstStep(
  steps: readonly Step[],
  servers: readonly ServerAddress[],
  asked: number,
): Promise<number> {
  for (const [at, step] of steps.entries()) {
    const lacks = await Promise.all(servers.map((server) => step.findMissingSetting(server)));
    if (lacks.some((lack) => at + 1 < asked ? typeof lack === "string" : lack !== null)) return at + 1;
  }
  return steps.length + 1;
}

function formatCopyInstructions(
  { ca, ofHosts }: Certificates,
  names: readonly string[],
  path: string,
): string {
  const copies = names.map((name) => {
    const files = ofHosts.get(name) ?? `the key and certificate of ${name} (not found here, so not checked)`;
    return `  ${files} and ${ca} to ${name}:${path}/`;
  });
  return `Copy these files, readable only by the servers' user:\n\n${copies.join("\n")}\n`;
}

/** @returns The number of ports probed. @throws {CliError} If a port is open or cannot be probed. */
async function requireInsecurePortsClosed(ensemble: RestartedServers): Promise<number> {
  const { ports, problem } = await ensemble.findPorts();
  const tried = await tryPorts(ports, answerMs, { needsTls: true });
  const open = tried.filter((port) => port.open !== undefined)
    .map((port) => `\n  ${describeOpenPort(port)}; ${adviseOnOpenPort(port)}`);
  if (open.length > 0) throw failure(`the ensemble is not secure yet:${open.join("")}`);
  const unknown = tried.flatMap((port) =>
    port.problem === undefined ? [] : `${describePort(port)}: ${port.problem}`
  );
  if (problem === undefined && unknown.length === 0) return tried.length;
  throw failure(
    "all steps are done, but not all ports could be confirmed as closed. If a firewall is in the way, run this command on a " +
      `server, too:\n  ${[problem ?? [], unknown].flat().join("\n  ")}`,
  );
}
