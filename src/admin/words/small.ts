/** Small admin commands that do not need a file of their own, such as `dirs`, `isro`, `hash` and `envi`. */
import type { CommandContext, CommandFields, FourLetterSettings } from "../command.ts";
import { zxidToHex } from "../../protocol/zxid.ts";
import type { StatusView } from "../status_view.ts";

/**
 * @returns The reply to `dirs`: bytes on disk, with Apache's names (DirsCommand) and with those of ClickHouse
 *   Keeper.
 */
export function dirs(view: StatusView): string {
  const snapshots = view.snapshotDirBytes(), logs = view.logDirBytes();
  return `datadir_size: ${snapshots}\nlogdir_size: ${logs}\nsnapshot_dir_size: ${snapshots}\nlog_dir_size: ${logs}\n`;
}

/**
 * @returns The reply to `isro`: `ro` in read-only mode, else `rw`; `null` while not serving (IsroCommand).
 */
export function isro(view: StatusView): string {
  if (!view.serving) return "null";
  return view.mode === "read-only" ? "ro" : "rw";
}

/** @returns The reply to `hash`: the tree's digest at each zxid divisible by 128 (DigestCommand). */
export function hash(view: StatusView): string {
  let text = "";
  for (const { zxid, digest } of view.digestHistory()) {
    text += `${zxidToHex(zxid)}: ${BigInt.asIntN(64, digest)}\n`;
  }
  return text;
}

/** @returns The reply to `envi`: process and machine, as `key=value` lines (EnvCommand, Environment). */
export function envi(view: StatusView): string {
  let text = `Environment:\nzookeeper.version=${view.process.version}\n`;
  for (const [key, value] of view.process.environment()) text += `${key}=${value}\n`;
  return text;
}

export function digests({ view }: CommandContext): CommandFields {
  const digests = Array.from(view.digestHistory(), ({ zxid, digest }) => ({
    zxid,
    digest: BigInt.asIntN(64, digest),
    digest_version: 2,
  }));
  return { digests };
}

/**
 * Sets the mask in the 8 bytes after `stmk`. An incomplete one gets no reply: Apache fails to read it and
 * closes the connection.
 */
export function setTraceMaskFromBytes(bytes: Uint8Array, settings: FourLetterSettings): string {
  if (bytes.length < 8) return "";
  settings.traceMask = new DataView(bytes.buffer, bytes.byteOffset).getBigInt64(0);
  return String(settings.traceMask);
}

/** Sets the trace mask over HTTP. */
export function setTraceMask({ settings, parameter }: CommandContext): CommandFields {
  const text = parameter("traceMask");
  if (text === undefined) return { error: "setTraceMask requires long traceMask argument" };
  if (!/^-?\d{1,19}$/.test(text)) return { error: "traceMask must be a whole number" };
  settings.traceMask = BigInt.asIntN(64, BigInt(text));
  return { tracemask: settings.traceMask };
}
