/** Proxies with habits of ClickHouse Keeper. */
import { kindFolder } from "../../../src/protocol/create_mode.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { type Proxy, startProxy } from "./proxy.ts";

/** Bytes of a frame's length and of a reply's header. */
const replyStart = 4 + 16;

/** The list with the one entry `world:anyone:cdrwa`. */
const openAcl = Buffer.from("\0\0\0\x01\0\0\0\x1f\0\0\0\x05world\0\0\0\x06anyone");

/**
 * The open ACL is an empty one, and `whoAmI` ends the connection.
 *
 * @param address A server of Zoon's.
 * @param isRecognisable It has a keeper's features, and tells no kinds.
 */
export async function imitateKeeper(address: string, isRecognisable: boolean) {
  let closedAtWhoAmI = 0;
  const proxy = await startProxy(address, (cut) => {
    const aclXids = new Set<number>();
    return {
      onRequest(frame) {
        const opCode = frame.readInt32BE(8);
        const hidden = frame.indexOf(isRecognisable ? kindFolder : "/keeper/");
        if (hidden >= 0) frame.write("/_", hidden);
        if (opCode === OpCode.getACL) aclXids.add(frame.readInt32BE(4));
        if (opCode !== OpCode.whoAmI) return;
        closedAtWhoAmI++;
        cut();
      },
      onReply(frame) {
        const rest = replyStart + openAcl.length;
        const isOpen = aclXids.delete(frame.readInt32BE(4)) &&
          frame.subarray(replyStart, rest).equals(openAcl);
        const reply = isOpen
          ? Buffer.concat([frame.subarray(0, replyStart), Buffer.alloc(4), frame.subarray(rest)])
          : frame;
        reply.writeInt32BE(reply.length - 4);
        return reply;
      },
    };
  });
  return {
    address: proxy.address,
    get closedAtWhoAmI() {
      return closedAtWhoAmI;
    },
    [Symbol.dispose]: proxy.close,
  };
}

/** ZooKeeper's requests that Keeper knows before 25.12. */
const oldKeeperRequests: ReadonlySet<number> = new Set([
  OpCode.create,
  OpCode.delete,
  OpCode.exists,
  OpCode.getData,
  OpCode.setData,
  OpCode.getACL,
  OpCode.setACL,
  OpCode.getChildren,
  OpCode.getChildren2,
  OpCode.sync,
  OpCode.ping,
  OpCode.check,
  OpCode.multi,
  OpCode.multiRead,
  OpCode.reconfig,
  OpCode.auth,
  OpCode.closeSession,
]);

/** The header of a create2 inside a multi: its type, `done` and `err`. */
const create2Part = Buffer.from([0, 0, 0, OpCode.create2, 0, 0xff, 0xff, 0xff, 0xff]);

/**
 * Closes the connection, without a reply, at any request that Keeper lacks before 25.12.
 *
 * @param address A server of Zoon's.
 */
export function imitateOldKeeper(address: string): Promise<Proxy> {
  return startProxy(address, (cut) => {
    let frames = 0;
    return {
      onRequest(frame) {
        if (frames++ === 0) return;
        for (const folder of [kindFolder, "/keeper/"]) {
          if (frame.includes(folder)) frame.write("/_", frame.indexOf(folder));
        }
        if (oldKeeperRequests.has(frame.readInt32BE(8)) && !frame.includes(create2Part)) return;
        cut();
        return null;
      },
    };
  });
}
