/** What the tests of imports share: a server in memory, shells on it, and ACLs as text. */
import { spyOn } from "bun:test";
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { parseAcl } from "../../../../../cli/lib/kit/text/acl_text.ts";
import { showAcl } from "../../../../../cli/lib/subtrees/acls.ts";
import { WriteSizes } from "../../../../../cli/lib/subtrees/plans/write_sizes.ts";
import { pathsIn } from "../../../../kit/serving/pipeline.ts";
import { makeTempDir, makeTempPath } from "../../../../kit/processes/temporary.ts";
import { type MemoryClientOptions, MemoryServer } from "../../memory_server.ts";
import { shellOn } from "../../shell/shell_on.ts";

export const open = "world:anyone:cdrwa";

/** @returns The entry for a login such as `bob:secret`. */
export function entryFor(login: string, perms = "cdrwa"): string {
  return `digest:${login.split(":")[0]}:${createHash("sha1").update(login).digest("base64")}:${perms}`;
}

/** Data and ACL by path, parents first. Without an ACL a znode is open. */
export type Znodes = Readonly<Record<string, readonly [data: string, acl?: string]>>;

/** @returns The name of a JSON file. The first znode is its root. */
export function saveJson(znodes: Znodes): string {
  const describe = (path: string): object => {
    const [data, acl] = znodes[path];
    const children = Object.keys(znodes).filter((each) => each.slice(0, each.lastIndexOf("/")) === path);
    return {
      data,
      acl: acl?.split(","),
      children: Object.fromEntries(children.map((each) => [each.slice(path.length + 1), describe(each)])),
    };
  };
  const [path] = Object.keys(znodes);
  const file = makeTempPath("subtree.json");
  writeFileSync(file, JSON.stringify({ format: "zoon subtree", version: 1, path, znode: describe(path) }));
  return file;
}

/** Until it is disposed, the data of a znode named `a` or `z` counts as half a transaction and more. */
export function inflateWrites(): Disposable {
  const { measure } = WriteSizes.prototype;
  return spyOn(WriteSizes.prototype, "measure").mockImplementation(
    function (this: WriteSizes, path, data, options) {
      const size = measure.call(this, path, data, options);
      return data !== undefined && /\/[az]$/.test(path) ? { ...size, txnBytes: 530_000 } : size;
    },
  );
}

export class ImportServer extends MemoryServer {
  constructor() {
    super();
    // A client without a login keeps a password there.
    process.env.XDG_STATE_HOME = makeTempDir();
  }

  /** Creates znodes with any ACLs. */
  async plant(znodes: Znodes): Promise<this> {
    const client = await this.connect();
    const entries = Object.entries(znodes);
    await Promise.all(entries.map(([path, [data]]) => client.create(path, data)));
    await Promise.all(entries.map(([path, [, acl = open]]) => client.setAcl(path, parseAcl(acl).acl)));
    return this;
  }

  /** @returns All znodes, whatever their ACLs. */
  read(): Znodes {
    const { store, acls } = this.tree;
    return Object.fromEntries(
      pathsIn(this.tree).map((path) => {
        const ref = store.findPath(path);
        const [data, acl] = [
          Buffer.from(store.copyDataOf(ref) ?? []).toString(),
          showAcl(acls.get(store.aclKeyOf(ref)), true),
        ];
        return [path, acl === open ? [data] : [data, acl]];
      }),
    );
  }

  async openShell(options: MemoryClientOptions = {}, variables?: ReadonlyMap<string, string>) {
    return shellOn(await this.connect(options), {}, variables);
  }

  /** Runs lines in a new session. @returns The highest exit code, and the output. */
  async run(lines: string, options: MemoryClientOptions = {}) {
    const { run, seen } = await this.openShell(options);
    let code = 0;
    for (const line of lines.split("\n")) code = Math.max(code, await run(line));
    return { code, ...seen };
  }
}
