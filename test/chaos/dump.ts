/** Reads a server's whole tree, to compare it with the agreed history. */
import { connect, ErrorCode, ZkError } from "../../mod.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { OpCode } from "../../src/protocol/op_code.ts";
import { ownPath, type Znodes } from "../simulation/checkers/equal_trees.ts";

const batch = 250;

/**
 * Reads everything but {@link ownPath} from one server, after a sync.
 *
 * @throws {ZkError} The server does not serve.
 */
export async function dumpTree(server: string): Promise<Znodes> {
  await using zk = await connect(server, { sessionTimeoutMs: 30_000, connectTimeoutMs: 20_000 });
  await zk.sync("/");
  const found = new Map<string, string>();
  let level = ["/"];
  while (level.length > 0) {
    const next: string[] = [];
    for (let at = 0; at < level.length; at += batch) {
      const paths = level.slice(at, at + batch);
      const answers = await Promise.all(paths.map(async (path) => {
        const body = pathAndFlag(path);
        try {
          return await Promise.all([
            zk.rawRequest(OpCode.getData, body),
            zk.rawRequest(OpCode.getChildren, body),
          ]);
        } catch (error) {
          // Its session has just ended.
          if (error instanceof ZkError && error.code === ErrorCode.noNode) return null;
          throw error;
        }
      }));
      for (const [index, answer] of answers.entries()) {
        if (answer === null) continue;
        const path = paths[index];
        found.set(path, answer[0].body.toHex());
        const names = new JuteReader(answer[1].body).vector((reader) => reader.string() ?? "") ?? [];
        for (const name of names) {
          const child = path === "/" ? `/${name}` : `${path}/${name}`;
          if (child !== ownPath) next.push(child);
        }
      }
    }
    level = next;
  }
  return found;
}

function pathAndFlag(path: string): Uint8Array {
  const writer = new JuteWriter(64);
  writer.string(path);
  writer.bool(false);
  return writer.copy();
}
