/** Chooses the site for a request: one shared site, or a separate site for each logged-in user. */
import { openClient } from "../../mod.ts";
import { CliError } from "../lib/kit/errors.ts";
import { openSession } from "../lib/connect/session.ts";
import { ConsoleSite, type SiteOptions } from "./console_site.ts";
import { parseBasicAuth } from "./guard.ts";
import { checkLoginPath, Logins, mayLogIn } from "./logins.ts";
import type { ConsoleFlags } from "./command.ts";

/** How long a login waits for a server. */
const loginMaxMs = 5_000;

/** Finds the site for a request. */
export interface Sites {
  /** @returns Null if the login is wrong or missing. */
  findSiteForRequest(request: Request): Promise<ConsoleSite | null>;
  close(): Promise<void>;
}

/** @throws {CliError} If the settings would let anyone log in. */
export async function openSites({ login: path }: ConsoleFlags, options: SiteOptions): Promise<Sites> {
  if (path === undefined) {
    const site = new ConsoleSite(options);
    return { findSiteForRequest: () => Promise.resolve(site), close: () => site.close() };
  }
  const { hosts } = options;
  // Using the console's certificate would grant its permissions to everybody who logs in.
  const { tls } = options.client;
  const shared = {
    ...options.client,
    sasl: undefined,
    tls: tls && { ca: tls.ca, serverName: tls.serverName },
  };
  await using anonymous = await openSession(hosts, { ...shared, auth: [] }).catch((error) => {
    if (tls?.cert === undefined || !(error instanceof CliError)) throw error;
    throw new CliError(
      error.exitCode,
      "With --login each user has their own permissions, so the console does not present its certificate to the servers. " +
        `If the servers require a certificate, connect to a port with ssl.clientAuth=want, or use --password-file. ${error.message}`,
    );
  });
  await checkLoginPath(path, anonymous);
  const clientOf = (user: string, password: string) => ({
    ...shared,
    auth: [{ scheme: "digest", auth: `${user}:${password}` }],
  });
  const logins = new Logins(async ({ user, password }) => {
    await using client = openClient(hosts, clientOf(user, password));
    await client.connected(loginMaxMs);
    return await mayLogIn(client, path);
  }, ({ user, password }) =>
    // ZooKeeper's permissions do not cover control of a local ensemble's processes.
    new ConsoleSite({ ...options, client: clientOf(user, password), user, ensembleDir: null }));
  return {
    async findSiteForRequest(request) {
      const login = parseBasicAuth(request.headers);
      return login === null ? null : await logins.findSite(login);
    },
    close: () => logins.close(),
  };
}
