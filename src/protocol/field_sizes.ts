/** Sizes of fields on the wire, in bytes, for code that skips or counts them. */

export const flagBytes = 1;
/** ClickHouse's choice between all, persistent and ephemeral children. */
export const childKindBytes = 1;
export const limitBytes = 4;
export const lengthPrefixBytes = 4;
export const multiHeaderBytes = 9;
