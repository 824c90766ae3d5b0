/**
 * Finds the name that Java takes for a host's full name: the name of its first address.
 *
 * @returns The host itself if its address has no name; undefined if the lookup fails or takes too long.
 */
export function findCanonicalName(host: string, timeoutMs: number): Promise<string | undefined> {
  const { lookup, lookupService } = process.getBuiltinModule("node:dns/promises");
  const find = async () => {
    const { address } = await lookup(host, { order: "ipv4first" });
    const found = await lookupService(address, 0).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOTFOUND") throw error;
    });
    return found === undefined || found.hostname === address ? host : found.hostname;
  };
  return new Promise((done) => {
    const timer = setTimeout(done, timeoutMs, undefined);
    void find().then(done, () => done(undefined)).finally(() => clearTimeout(timer));
  });
}
