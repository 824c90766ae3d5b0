/** @returns What matches exactly this text, in which `…` stands for anything. */
export function toPattern(text: string): RegExp {
  return new RegExp(
    `^${text.split("…").map((part) => part.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&")).join("[^]*")}$`,
  );
}
