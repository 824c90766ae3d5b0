/**
 * A proxy with two habits of ClickHouse Keeper: the open ACL is an empty one, and `whoAmI` ends the
 * connection.
 */
import { kindFolder } from "../../src/protocol/create_mode.ts";
import { OpCode } from "../../src/protocol/op_code.ts";
import { startProxy } from "../kit/proxy.ts";

/** Bytes of a frame's length and of a reply's header. */
const replyStart = 4 + 16;

/** The list with the one entry `world:anyone:cdrwa`. */
const openAcl = Buffer.from("\0\0\0\x01\0\0\0\x1f\0\0\0\x05world\0\0\0\x06anyone");

/**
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
