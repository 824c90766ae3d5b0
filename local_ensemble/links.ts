/** Names for the directions of traffic between servers and clients. */

/** One end of a link: a server's id, or 0 for all clients together. */
export type Place = number;

/** All clients together count as one endpoint of a link. */
export const clients: Place = 0;

/** The traffic from one place to another, in this direction alone: `from>to`. */
export type Link = `${Place}>${Place}`;

/** The link that carries what `from` sends to `to`. */
export function link(from: Place, to: Place): Link {
  return `${from}>${to}`;
}

/** Both directions between two places. */
export function linkBothWays(a: Place, b: Place): Link[] {
  return [link(a, b), link(b, a)];
}
