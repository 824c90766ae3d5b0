/**
 * Lets all tabs of a browser share one event stream.
 *
 * A browser opens at most six connections to a host, and a stream occupies one. With a stream in each of six
 * tabs, no other request would be sent. So one tab reads the stream, and broadcasts its events to the others.
 *
 * - A tab takes over the stream when it is opened or shown. A new stream begins with the whole state, so the
 *   tab catches up, even if the browser had frozen it.
 * - The console records its charts only while a stream is open. So the other tabs, hidden ones too, take over
 *   when the reading tab leaves or falls silent. If several do, the last one keeps the stream.
 *
 * Web Locks could choose the tab, but a page that is served by plain HTTP has them only on loopback.
 */

type Message<Event> =
  /** The sender has been reading the stream since this time. */
  | { readonly kind: "reading"; readonly sinceMs: number }
  | { readonly kind: "event"; readonly event: Event }
  | { readonly kind: "left" };

/** How often the reading tab says that it still runs. Its events say so, too. */
const heartbeatMs = 2_000;
/** After this silence the reading tab counts as crashed. The console goes on recording for twice as long. */
const silenceMs = 5_000;

/**
 * Delivers the stream's events to this tab, until `read` ends without having been aborted.
 *
 * @param name Tabs share a stream only if they give the same name.
 * @param read Opens a stream, and emits its events until the signal aborts.
 */
export function shareStream<Event>(
  name: string,
  read: (signal: AbortSignal, emit: (event: Event) => void) => Promise<void>,
  onEvent: (event: Event) => void,
): void {
  const channel = new BroadcastChannel(name);
  const broadcast = (message: Message<Event>) => channel.postMessage(message);
  const ended = new AbortController();
  /** Null unless this tab reads the stream. */
  let reading: { readonly sinceMs: number; readonly stop: AbortController } | null = null;
  let silenceTimer: ReturnType<typeof setTimeout> | undefined;

  async function takeOver(): Promise<void> {
    if (reading !== null) return;
    clearTimeout(silenceTimer);
    // The fraction breaks a tie.
    const { sinceMs, stop: { signal } } = reading = {
      sinceMs: Date.now() + Math.random(),
      stop: new AbortController(),
    };
    const announce = () => broadcast({ kind: "reading", sinceMs });
    announce();
    const heartbeat = setInterval(announce, heartbeatMs);
    signal.addEventListener("abort", () => clearInterval(heartbeat));
    await read(signal, (event) => {
      if (signal.aborted) return;
      broadcast({ kind: "event", event });
      onEvent(event);
    });
    if (signal.aborted) return;
    leave();
    clearTimeout(silenceTimer);
    ended.abort();
    channel.close();
  }

  function followOtherTab(): void {
    reading?.stop.abort();
    reading = null;
    clearTimeout(silenceTimer);
    silenceTimer = setTimeout(takeOver, silenceMs);
  }

  function leave(): void {
    if (reading === null) return;
    followOtherTab();
    broadcast({ kind: "left" });
  }

  channel.onmessage = ({ data: message }: MessageEvent<Message<Event>>) => {
    if (message.kind === "left") return void takeOver();
    if (reading !== null && !(message.kind === "reading" && message.sinceMs > reading.sinceMs)) return;
    followOtherTab();
    if (message.kind === "event") onEvent(message.event);
  };
  document.addEventListener("visibilitychange", () => document.hidden || takeOver(), {
    signal: ended.signal,
  });
  addEventListener("pagehide", leave, { signal: ended.signal });
  // A tab that the browser has frozen would keep its connection, and could not give it up later.
  document.addEventListener("freeze", leave, { signal: ended.signal });
  void takeOver();
}
