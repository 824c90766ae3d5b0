import dns from "node:dns";
import type { ServerAddress } from "../../client/connection_string.ts";
import { SystemClock } from "../system_clock.ts";
import { listFullNames, readResolverSettings, type ResolverSettings } from "./resolver_settings.ts";

/**
 * After this time, in ms, a query is sent again, and also to the next name server. It is shorter than the
 * default timeout of 5 s, because a command waits only 5 s for its session.
 */
const resendMs = 2000;

/** Codes that say that a name does not exist, has other records only, or is too long to exist. */
const noRecords = /^E(?:NOTFOUND|NODATA|BADNAME)$/;

const clock = new SystemClock();

/**
 * Looks up the SRV records of a name, by the rules of resolv.conf(5). As in Apache's client, their priorities
 * and weights do not count.
 *
 * @returns At least one server.
 * @throws {Error} Its message says why there is none, and follows the name.
 */
export async function resolveSrv(
  name: string,
  signal?: AbortSignal,
  settings: ResolverSettings = readResolverSettings(),
): Promise<readonly ServerAddress[]> {
  const lookup = new SrvLookup(settings);
  const cancel = () => lookup.cancel();
  signal?.addEventListener("abort", cancel);
  try {
    return await lookup.search(name);
  } finally {
    signal?.removeEventListener("abort", cancel);
    cancel();
  }
}

/** The result of one lookup: the servers in the SRV records (possibly none), or an error code. */
type Answer = readonly ServerAddress[] | string;

class SrvLookup {
  readonly #settings: ResolverSettings;
  /** The system's name servers, unless the program has chosen others. Deno lists each twice. */
  readonly #nameServers = [...new Set(dns.getServers())];
  /** Name servers that were slow to answer, or did not answer. They are asked last. */
  readonly #silent = new Set<string>();
  /** Functions that each cancel one query in flight. */
  readonly #cancels = new Set<() => void>();
  #isCancelled = false;

  constructor(settings: ResolverSettings) {
    this.#settings = settings;
  }

  /** Tries `name` in each search domain. The first with records wins, even if an earlier lookup failed. */
  async search(name: string): Promise<readonly ServerAddress[]> {
    const fullNames = listFullNames(name, this.#settings);
    const answers: Promise<Answer>[] = [];
    let failure: string | undefined;
    for (const [index, fullName] of fullNames.entries()) {
      const answer = await (answers[index] ??= this.#resolve(fullName));
      if (typeof answer !== "string") {
        if (answer.length > 0) return answer;
        continue;
      }
      failure ??= `the lookup of the SRV records of ${fullName} failed (${answer})`;
      // DNS may be down. Look up the remaining names in parallel, so that their timeouts do not add up.
      for (const later of fullNames.slice(answers.length)) answers.push(this.#resolve(later));
    }
    throw new Error(
      failure === undefined
        ? "DNS has no SRV record with this name. Such names usually look like _zookeeper._tcp.example.org"
        : `${failure}; the name servers are ${this.#nameServers.join(", ")}`,
    );
  }

  cancel(): void {
    this.#isCancelled = true;
    for (const cancel of this.#cancels) cancel();
  }

  async #resolve(fullName: string): Promise<Answer> {
    if (this.#nameServers.length === 0) return "no name server is known";
    for (let attempt = 1; !this.#isCancelled; attempt++) {
      const answer = await this.#queryNameServers(fullName);
      if (typeof answer !== "string" || attempt >= this.#settings.attempts) return answer;
    }
    return "ECANCELLED";
  }

  /** Asks the next name server when one has failed or is slow. The first answer wins. */
  #queryNameServers(fullName: string): Promise<Answer> {
    const rank = (nameServer: string) => Number(this.#silent.has(nameServer));
    const unasked = this.#nameServers.toSorted((one, other) => rank(one) - rank(other));
    let inFlight = 0;
    return new Promise((resolve) => {
      const askNext = async () => {
        const nameServer = unasked.shift();
        if (nameServer === undefined || this.#isCancelled) return;
        const timer = clock.setTimer(resendMs, () => {
          this.#silent.add(nameServer);
          void askNext();
        });
        inFlight++;
        const answer = await this.#query(fullName, nameServer);
        inFlight--;
        timer.cancel();
        if (answer === "ETIMEOUT") this.#silent.add(nameServer);
        if (typeof answer === "string") void askNext();
        else unasked.length = 0;
        if (typeof answer !== "string" || inFlight === 0) resolve(answer);
      };
      void askNext();
    });
  }

  /** Each query gets a new resolver and our own timer, because a resolver adapts and doubles its timeouts. */
  #query(fullName: string, nameServer: string): Promise<Answer> {
    const { timeoutMs } = this.#settings;
    const resolver = new dns.promises.Resolver({ timeout: resendMs, tries: Math.ceil(timeoutMs / resendMs) });
    resolver.setServers([nameServer]);
    return new Promise((resolve) => {
      const end = (answer: Answer) => {
        timer.cancel();
        this.#cancels.delete(cancel);
        resolve(answer);
      };
      const cancel = () => {
        end("ETIMEOUT");
        resolver.cancel();
      };
      const timer = clock.setTimer(timeoutMs, cancel);
      this.#cancels.add(cancel);
      resolver.resolveSrv(fullName).then(
        (records) =>
          end(
            // The target "." means that there is no such service.
            records.map(({ name, port }) => ({ host: name.replace(/\.$/, ""), port }))
              .filter(({ host, port }) => host !== "" && port > 0),
          ),
        ({ code }: { code: string }) => end(noRecords.test(code) ? [] : code),
      );
    });
  }
}
