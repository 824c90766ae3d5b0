/**
 * Shown while a request is in flight. The style sheet shows it after a delay, so that it does not flash
 * up each time.
 */
export function Waiting() {
  return <p class="quiet late" role="status">Waiting for a server …</p>;
}
