import { isIP } from "node:net";
import { join, resolve } from "node:path";
import { ExitCode, wrongUsage } from "../../lib/kit/errors.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { getProgramName } from "../../lib/kit/self.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { chooseStyler, supportsCursorMovement } from "../../lib/kit/text/style.ts";
import { formatTableLines } from "../../lib/kit/text/table.ts";
import type { Owner } from "../../lib/certificates/authority.ts";
import {
  type CertificateFile,
  CertificateFiles,
  checkNames,
  shortenIpv6Address,
} from "../../lib/certificates/certificate_files.ts";
import type { CertificateFlags } from "./command.ts";

/** Names by which every server can be reached from its own machine. */
const ownHosts: readonly string[] = ["localhost", "127.0.0.1", "::1"];
const securePort = 2281;

/** @param hosts One entry per server: its name, then any aliases, separated by commas. @throws {CliError} */
export async function runCertificates(
  directory: string,
  hosts: readonly string[],
  { client, days = 365, renew, revoke = [] }: CertificateFlags,
): Promise<ExitCode> {
  const owners: Owner[] = [
    ...hosts.map(parseServerNames),
    ...(client ?? []).map((name) => ({ name: checkClientName(name) })),
  ];
  checkNames([...owners.map(({ name }) => name), ...revoke]);
  const terms = { days, renew: renew === true };
  if (revoke.length > 0 && owners.length > 0) {
    throw wrongUsage("--revoke cannot be combined with hosts or --client");
  }
  const files = await CertificateFiles.open(directory, terms);
  if (revoke.length > 0) {
    let list = "";
    for (const name of revoke) list = await files.revoke(name);
    const names = revoke.join(", ");
    writeOut(
      `${names} revoked. To enforce this, give each server the current file and this line in zoo.cfg:

  ssl.crl.location=${resolve(list)}
`,
    );
    return ExitCode.done;
  }
  const there = files.all;
  if (owners.length === 0 && renew) owners.push(...there.map(({ owner }) => owner));
  else if (client === undefined && !there.some(({ owner }) => owner.hosts === undefined)) {
    owners.push({ name: "client" });
  }
  const touched: CertificateFile[] = [];
  for (const owner of owners) touched.push(await files.ensureCertificate(owner, terms));
  const kept = there.filter(({ path }) => !touched.some((each) => each.path === path));
  writeOut(`${formatCertificateReport(directory, files.authority, [...touched, ...kept])}\n`);
  return ExitCode.done;
}

/** @throws {CliError} If a name is not a host name or address. */
export function parseServerNames(text: string): Owner {
  const names = text.toLowerCase().split(",").map((name) => name.trim());
  for (const name of names) {
    if (isIP(name) !== 0 || /^(?:\*\.)?(?!-)[a-z0-9_-]{1,63}(?:\.[a-z0-9_-]{1,63})*$/.test(name)) continue;
    throw wrongUsage(
      `"${name}" is not a host name or address: write a server as zk1.example or zk1.example,10.0.0.1, without a port`,
    );
  }
  const hosts = names.map(shortenIpv6Address);
  return { name: hosts[0], hosts: [...new Set([...hosts, ...ownHosts])] };
}

/** @throws {CliError} If the name cannot be used as a file name. */
function checkClientName(name: string): string {
  if (/^[\p{L}\p{N}_][\p{L}\p{N}_ .@-]{0,62}$/u.test(name)) return name;
  throw wrongUsage(`a client name may contain only letters, digits, spaces and . _ @ -, not "${name}"`);
}

function formatCertificateReport(
  directory: string,
  authority: CertificateFile,
  files: readonly CertificateFile[],
): string {
  const server = files.find(({ owner }) => owner.hosts !== undefined);
  const client = files.find(({ owner }) => owner.hosts === undefined);
  const ca = join(directory, "ca.pem");
  const lines = formatTableLines(
    [{ title: "file" }, { title: "" }, { title: "expires" }, { title: "for" }],
    [authority, ...files].map((file) => [
      file.path,
      file.state,
      file.expires.toISOString().slice(0, 10),
      file === authority
        ? "signing certificates"
        : file.owner.hosts?.join(", ") ?? `client CN=${file.owner.name}`,
    ]),
    { paint: chooseStyler(supportsCursorMovement()) },
  );
  if (server !== undefined) {
    lines.push(
      "",
      `zoo.cfg of ${server.owner.name} (each server has its own file and ca.pem):`,
      "",
      `  secureClientPort=${securePort}`,
      `  ssl.keyStore.location=${resolve(server.path)}`,
      `  ssl.trustStore.location=${resolve(ca)}`,
      "",
      "Remove clientPort once all clients use the secure port: clientPort accepts clients without a certificate.",
      "",
      "To use TLS between the servers of a new ensemble as well:",
      "",
      "  sslQuorum=true",
      `  ssl.quorum.keyStore.location=${resolve(server.path)}`,
      `  ssl.quorum.trustStore.location=${resolve(ca)}`,
    );
  }
  if (client !== undefined) {
    const host = server?.owner.name ?? "HOST";
    const address = `${host.includes(":") ? `[${host}]` : host}:${securePort}`;
    const identity = `--ca ${quoteForShell(ca)} --cert ${quoteForShell(client.path)}`;
    lines.push("", "Clients:", "", `  ${getProgramName()} shell ${identity} -s ${address} whoami`);
  }
  lines.push(
    "",
    `${join(directory, "ca.key")} can sign further certificates: keep it away from the servers.`,
  );
  return lines.join("\n");
}
