/** Sizes of fields on the wire, in bytes, for code that skips or counts them. */

export const flagBytes = 1;
/** Size of ClickHouse's filter field, which selects all, persistent or ephemeral children. */
export const childKindBytes = 1;
export const limitBytes = 4;
export const lengthPrefixBytes = 4;
export const multiHeaderBytes = 9;
