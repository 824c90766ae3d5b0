/**
 * Lets people log in with a user and a password of ZooKeeper's scheme digest.
 *
 * ZooKeeper accepts any user and password, and only compares them with ACLs. So a login to the console must
 * also be allowed to read a certain znode.
 */
import { createHash } from "node:crypto";
import { NoAuthError, NoNodeError, type ZooKeeper } from "../../mod.ts";
import { failure } from "../lib/kit/errors.ts";
import type { ConsoleSite } from "./console_site.ts";
import { isReadableByEveryone } from "./past_rights.ts";
import type { Login } from "./guard.ts";

const loginsMax = 50;
/** Maximum number of logins checked concurrently: each opens a session. */
const checksMax = 8;
/**
 * How long a login is trusted. After that it is checked again, with the next request or while a page is open.
 */
const trustedMs = 30_000;

interface Visitor {
  readonly login: Login;
  readonly site: ConsoleSite;
  checkedMs: number;
}

export class Logins {
  readonly #mayEnter: (login: Login) => Promise<boolean>;
  readonly #open: (login: Login) => ConsoleSite;
  /** Visitors, keyed by a hash of their login, and ordered from least to most recently checked. */
  readonly #visitors = new Map<string, Visitor>();
  readonly #validMs: number;
  readonly #timer: ReturnType<typeof setInterval>;
  #checks = 0;

  /**
   * @param open Makes the site that the pages of a login share.
   * @param validMs How long a login is trusted.
   */
  constructor(
    mayEnter: (login: Login) => Promise<boolean>,
    open: (login: Login) => ConsoleSite,
    validMs: number = trustedMs,
  ) {
    this.#mayEnter = mayEnter;
    this.#open = open;
    this.#validMs = validMs;
    this.#timer = setInterval(() => void this.#checkAgain(), validMs);
  }

  /** @returns The site for this login; null if the login is refused, or too many logins are being checked. */
  async findSite(login: Login): Promise<ConsoleSite | null> {
    const key = createHash("sha256").update(JSON.stringify([login.user, login.password])).digest("hex");
    const known = this.#visitors.get(key);
    if (known !== undefined && performance.now() - known.checkedMs < this.#validMs) return known.site;
    if (this.#checks >= checksMax) return null;
    this.#checks++;
    try {
      if (!await this.#mayEnter(login)) {
        this.#visitors.delete(key);
        await known?.site.close();
        return null;
      }
    } finally {
      this.#checks--;
    }
    // A concurrent request with the same login may already have added the visitor.
    const visitor = this.#visitors.get(key) ?? { login, site: this.#open(login), checkedMs: 0 };
    visitor.checkedMs = performance.now();
    this.#visitors.delete(key);
    this.#visitors.set(key, visitor);
    for (const [oldest, { site }] of this.#visitors) {
      if (this.#visitors.size <= loginsMax) break;
      this.#visitors.delete(oldest);
      await site.close();
    }
    return visitor.site;
  }

  /**
   * Closes the pages of those who may not log in any more. A login without a page is checked with its next
   * request.
   */
  async #checkAgain(): Promise<void> {
    for (const [key, visitor] of [...this.#visitors]) {
      try {
        if (visitor.site.isOpen && await this.#mayEnter(visitor.login)) {
          visitor.checkedMs = performance.now();
          continue;
        }
      } catch {
        // Keep the login: while no server responds, nobody can read anything, and the page can show when the
        // servers are back.
        continue;
      }
      this.#visitors.delete(key);
      await visitor.site.close();
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all([...this.#visitors.values()].map(({ site }) => site.close()));
  }
}

/**
 * @returns Whether a session may log in: it may read the znode, and not everybody may.
 * @throws {ZkError} No server answers.
 */
export async function mayLogIn(client: ZooKeeper, path: string): Promise<boolean> {
  // Sync first, since the connected server may not have seen a recent ACL change yet.
  await client.sync(path);
  try {
    return await mayRead(client, path) &&
      !await isReadableByEveryone(client, (await client.getAcl(path)).acl);
  } catch (error) {
    if (error instanceof NoNodeError) return false;
    throw error;
  }
}

async function mayRead(client: ZooKeeper, path: string): Promise<boolean> {
  try {
    await client.getData(path);
    return true;
  } catch (error) {
    if (error instanceof NoAuthError) return false;
    throw error;
  }
}

/** Checks that the login znode is not open to everybody. @throws {CliError} */
export async function checkLoginPath(path: string, anonymous: ZooKeeper): Promise<void> {
  let problem: string;
  try {
    if (!await mayRead(anonymous, path)) return;
    problem =
      "everybody may read it, so any password would be accepted. Set an ACL that names who may log in";
  } catch (error) {
    if (!(error instanceof NoNodeError)) throw error;
    problem = "this znode does not exist. Create it with an ACL that names who may log in, such as: " +
      `zoon shell create -p ${path} "" "digest:$(zoon shell digest USER:PASSWORD):r"`;
  }
  throw failure(`--login ${path}: ${problem}`);
}
