/** Bodies of clients' requests. */
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { type Acl, encodeAcl, openAcl } from "../../../src/protocol/acl.ts";
import { encodeStat, type Stat } from "../../../src/protocol/stat.ts";

export function createBody(path: string | null, flags = 0, acl: readonly Acl[] | null = openAcl, data = "d") {
  return (body: JuteWriter) => {
    body.string(path);
    body.buffer(new TextEncoder().encode(data));
    body.vector(acl, encodeAcl);
    body.int(flags);
  };
}

export function createTtlBody(path: string, flags: number, ttlMs: number) {
  return (body: JuteWriter) => {
    createBody(path, flags)(body);
    body.longNumber(ttlMs);
  };
}

export function pathAndVersion(path: string, version = -1) {
  return (body: JuteWriter) => {
    body.string(path);
    body.int(version);
  };
}

export function setDataBody(path: string, data: string | null, version = -1) {
  return (body: JuteWriter) => {
    body.string(path);
    body.buffer(data === null ? null : new TextEncoder().encode(data));
    body.int(version);
  };
}

export function setAclBody(path: string, acl: readonly Acl[], aversion = -1) {
  return (body: JuteWriter) => {
    body.string(path);
    body.vector(acl, encodeAcl);
    body.int(aversion);
  };
}

export function multiBody(...parts: [code: number, write: (body: JuteWriter) => void][]) {
  return (body: JuteWriter) => {
    for (const [code, write] of parts) {
      body.int(code);
      body.bool(false);
      body.int(-1);
      write(body);
    }
    body.int(-1);
    body.bool(true);
    body.int(-1);
  };
}

/** Of exists, getData and getChildren. */
export function readBody(path: string, watch = false) {
  return (body: JuteWriter) => {
    body.string(path);
    body.bool(watch);
  };
}

/** A Stat that every znode has, for checkStat. */
export const anyStat: Stat = {
  czxid: -1,
  mzxid: -1,
  ctime: -1,
  mtime: -1,
  version: -1,
  cversion: -1,
  aversion: -1,
  ephemeralOwner: -1n,
  dataLength: -1,
  numChildren: -1,
  pzxid: -1,
};

/** @param expected Fields that are -1 are not compared. */
export function encodeCheckStat(writer: JuteWriter, path: string, version: number, expected: Stat): void {
  writer.string(path);
  writer.int(version);
  encodeStat(writer, expected);
}

export function authBody(scheme: string | null, credential: string) {
  return (body: JuteWriter) => {
    body.int(0);
    body.string(scheme);
    body.string(credential);
  };
}
