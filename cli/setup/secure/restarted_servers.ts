import { openClient, type TlsOptions } from "../../../mod.ts";
import { formatServer, type ServerAddress } from "../../../src/client/connection_string.ts";
import { failure } from "../../lib/kit/errors.ts";
import { sendFourLetterWord, type WordAnswer } from "../../lib/connect/four_letter_word.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { deduplicatePorts, type EnsemblePorts, findPorts } from "../../lib/status/ensemble_ports.ts";
import { parseSrvrAnswer } from "../../lib/status/server_report.ts";

/** One configuration change, applied to all servers in a rolling restart. */
export interface Step {
  readonly title: string;
  /** @returns Instructions for editing zoo.cfg. @param file The server's own certificate. */
  listInstructions(file: string): readonly string[];
  /**
   * @returns What the server still lacks; null if nothing. Undefined if that cannot be seen: then a restart
   *   counts as proof.
   */
  findMissingSetting(server: ServerAddress): Promise<string | null | undefined>;
}

const pollMs = 300;
export const answerMs = 2_000;
/** Print a notice if the servers are still not serving this long after a restart, in ms. */
const slowMs = 20_000;

/** Guides an operator through a rolling restart, and observes the servers as a client. */
export class RestartedServers {
  readonly #servers: readonly ServerAddress[];
  readonly #securePort: number;
  readonly #tls: TlsOptions;

  constructor(servers: readonly ServerAddress[], securePort: number, tls: TlsOptions) {
    this.#servers = servers;
    this.#securePort = securePort;
    this.#tls = tls;
  }

  /** @returns The server's port for clients with TLS. */
  toSecureAddress({ host }: ServerAddress): ServerAddress {
    return { host, port: this.#securePort };
  }

  /** @returns The reply to `srvr` on the server's secure client port. */
  askSrvrOverTls(server: ServerAddress): Promise<WordAnswer> {
    return sendFourLetterWord(this.toSecureAddress(server), "srvr", answerMs, this.#tls);
  }

  /** Finds all ports of all members. Uses TLS for the queries once all servers support it. */
  async findPorts(): Promise<EnsemblePorts> {
    const modes = await Promise.all(this.#servers.map((server) => this.#askMode(server, true)));
    const found = modes.includes(null)
      ? await findPorts(this.#servers, null, answerMs)
      : await findPorts(this.#servers.map((server) => this.toSecureAddress(server)), this.#tls, answerMs);
    const named = this.#servers.map((server) => ({ ...server, kind: "client" as const }));
    return { ...found, ports: deduplicatePorts([...named, ...found.ports]) };
  }

  /** @throws {CliError} If a server is not serving, since restarting another could lose the quorum. */
  async requireAllServing(): Promise<void> {
    const down = await this.#listDownServers();
    if (down.length === 0) return;
    throw failure(
      `${down.join(", ")} ${down.length === 1 ? "is" : "are"} not serving: ` +
        "start all servers first, since each step restarts them one by one. " +
        "They must also allow the four-letter word srvr (4lw.commands.whitelist)",
    );
  }

  /**
   * Names one server after another, the leader last, and waits until each has restarted and all serve again.
   */
  async restartEach(step: Step): Promise<void> {
    const modes = await Promise.all(this.#servers.map((server) => this.#askModeOnEitherPort(server)));
    const leaderLast = this.#servers
      .map((server, at) => ({ server, mode: modes[at] }))
      .sort((one, other) => Number(one.mode === "leader") - Number(other.mode === "leader"));
    for (const { server, mode } of leaderLast) {
      const name = formatServer(server);
      if (await step.findMissingSetting(server) === null) {
        writeOut(`  ${name} is done\n`);
        continue;
      }
      let request = `Restart ${name}${mode === null ? "" : ` (${mode})`} …`;
      for (;;) {
        const restart = await this.#watchForDisconnect(server);
        writeOut(`  ${request}\n`);
        await restart.done;
        await this.#waitUntilAllServe();
        const lack = await step.findMissingSetting(server);
        if (typeof lack !== "string") break;
        request = `${name} is back, but ${lack}. Correct its zoo.cfg, and restart it again …`;
      }
      writeOut(`  ${name} is back, as ${await this.#askModeOnEitherPort(server)}\n`);
    }
  }

  async #listDownServers(): Promise<string[]> {
    const modes = await Promise.all(this.#servers.map((server) => this.#askModeOnEitherPort(server)));
    return this.#servers.filter((_, at) => modes[at] === null).map(formatServer);
  }

  async #waitUntilAllServe(): Promise<void> {
    let tellAtMs = performance.now() + slowMs;
    for (let down; (down = await this.#listDownServers()).length > 0; await Bun.sleep(pollMs)) {
      if (performance.now() < tellAtMs) continue;
      writeOut(
        `  Still waiting for ${down.join(", ")}. ` +
          "Check the server log, and that all servers have the lines from the earlier steps.\n",
      );
      tellAtMs = Infinity;
    }
  }

  /** Connects to a server. @returns `done` resolves when the server ends that connection. */
  async #watchForDisconnect(server: ServerAddress): Promise<{ readonly done: Promise<void> }> {
    const isOpen = await this.#askMode(server, false) !== null;
    const address = formatServer(isOpen ? server : this.toSecureAddress(server));
    const client = openClient(address, isOpen ? {} : { tls: this.#tls });
    await client.connected();
    return {
      done: new Promise((done) =>
        client.onState(() => {
          done();
          void client.close();
        })
      ),
    };
  }

  async #askModeOnEitherPort(server: ServerAddress): Promise<string | null> {
    return await this.#askMode(server, false) ?? await this.#askMode(server, true);
  }

  /** @returns The server's mode; null if it does not serve clients on that port. */
  async #askMode(server: ServerAddress, securely: boolean): Promise<string | null> {
    const finding = parseSrvrAnswer(
      await (securely ? this.askSrvrOverTls(server) : sendFourLetterWord(server, "srvr", answerMs, null)),
    );
    return finding.kind === "serving" ? finding.report.mode : null;
  }
}
