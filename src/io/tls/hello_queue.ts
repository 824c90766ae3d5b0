/**
 * Decides which TLS handshakes begin in an event-loop turn.
 *
 * Problem 1: the answer to a ClientHello needs a signature, which takes up to several milliseconds. If one
 * turn answered a whole crowd, the server would send no heartbeats for seconds, and lose its quorum.
 *
 * Problem 2: in each turn, Bun reads only five sockets that are in a handshake. It puts the others on a stack
 * that all ports share. If handshakes begin faster than Bun reads them, the bottom is never reached.
 *
 * So hellos wait in a queue for each port, and each turn begins only a few.
 */

/** `MAX_LOW_PRIO_SOCKETS_PER_LOOP_ITERATION` in Bun's `loop.c`. */
export const handshakeReadsPerTurn = 5;
/** One less than Bun reads, so that its stack shrinks. */
const hellosPerTurn = handshakeReadsPerTurn - 1;

interface PortQueue<Hello> {
  /** Oldest first; never empty. */
  readonly hellos: Hello[];
  takesNewest: boolean;
}

/** The hellos that wait at all ports of a process. */
export class HelloQueue<Hello> {
  /** The first port is served next. */
  readonly #ports = new Map<object, PortQueue<Hello>>();

  get isEmpty(): boolean {
    return this.#ports.size === 0;
  }

  add(port: object, hello: Hello): void {
    this.#ports.getOrInsert(port, { hellos: [], takesNewest: false }).hellos.push(hello);
  }

  /** Does nothing if the hello is not waiting. */
  remove(port: object, hello: Hello): void {
    const hellos = this.#ports.get(port)?.hellos ?? [];
    const at = hellos.indexOf(hello);
    if (at >= 0) hellos.splice(at, 1);
    if (hellos.length === 0) this.#ports.delete(port);
  }

  /** @returns The hellos that were waiting at the port. */
  removePort(port: object): readonly Hello[] {
    const hellos = this.#ports.get(port)?.hellos ?? [];
    this.#ports.delete(port);
    return hellos;
  }

  /**
   * Removes the hellos that this turn answers. The ports alternate, so a crowd at one delays no other.
   *
   * Each port alternates between its oldest and its newest hello. With only the newest, some would wait for
   * ever. With only the oldest, an overloaded server would answer clients that are about to give up.
   *
   * @param reads How many sockets in a handshake Bun has read in this turn. If that is its limit, more may be
   *   on its stack. One handshake still begins then, so that peers who send slowly cannot stop all others.
   */
  takeForTurn(reads: number): Hello[] {
    const count = reads < handshakeReadsPerTurn ? hellosPerTurn : 1;
    const taken: Hello[] = [];
    while (taken.length < count && !this.isEmpty) {
      const [[port, queue]] = this.#ports;
      taken.push((queue.takesNewest ? queue.hellos.pop() : queue.hellos.shift())!);
      queue.takesNewest = !queue.takesNewest;
      this.#ports.delete(port);
      if (queue.hellos.length > 0) this.#ports.set(port, queue);
    }
    return taken;
  }
}
