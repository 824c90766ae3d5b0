import type { WriteRequest, Written, ZnodeDetails } from "../../messages.ts";
import { get, post, Refused } from "../api.ts";

const checkTimeoutMs = 5_000;

/**
 * @param seen What the preview saw.
 * @returns The outcome, also of a write that has failed or got no reply.
 * @throws {Refused} If the console refused the change before it wrote anything.
 */
export async function sendWrite(request: WriteRequest, seen: string | undefined): Promise<Written> {
  try {
    // Not `randomUUID`, which a page from another host has only with HTTPS.
    const id = crypto.getRandomValues(new Uint8Array(16)).toBase64();
    return await post<Written>("write", { ...request, seen, id });
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    // A proxy answers with a status of 500 or more if it has lost the console.
    if (error.written === undefined && error.status > 0 && error.status < 500) throw error;
    if (await isSaved(request)) return {};
    return error.written ??
      { problem: "The console has not answered. The outcome of this write is unknown." };
  }
}

/** True if the request sets data, and a later version of the znode has that data. */
async function isSaved(request: WriteRequest): Promise<boolean> {
  if (request.op !== "set") return false;
  const { path, data, czxid, version } = request;
  const now = await get<ZnodeDetails>("znode", { path }, AbortSignal.timeout(checkTimeoutMs)).catch(() =>
    null
  );
  return now?.dataProblem === null && now.stat.czxid === czxid && now.stat.version > version &&
    now.data === data;
}
