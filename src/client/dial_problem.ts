import { describeTlsError } from "../tls/library_error.ts";

/** Begins the message for a host that neither accepts nor refuses a connection. */
export const doesNotAnswer = "does not answer";

const untrusted = "its certificate is signed by an authority that is not trusted";
const refusesCertificate = "does not accept this client's certificate, or needs one";
const resets =
  "reset the connection: it has too many connections (see its log), or this is not its client port";

/** The message for each network or TLS error code. */
const problems: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused, nothing listens there",
  ENOTFOUND: "no such host",
  EAI_AGAIN: "the name service is not responding",
  ETIMEDOUT: doesNotAnswer,
  EHOSTUNREACH: "no route to host",
  ENETUNREACH: "no route to host",
  EADDRNOTAVAIL: "no local address or port is available for the connection",
  EAFNOSUPPORT: "this machine has no IPv6",
  ECONNRESET: resets,
  EPIPE: resets,
  ERR_SSL_WRONG_VERSION_NUMBER: "does not speak TLS at this port",
  CERT_HAS_EXPIRED: "its certificate has expired",
  CERT_NOT_YET_VALID: "its certificate is not yet valid",
  DEPTH_ZERO_SELF_SIGNED_CERT: untrusted,
  SELF_SIGNED_CERT_IN_CHAIN: untrusted,
  UNABLE_TO_GET_ISSUER_CERT: untrusted,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
};

/** @returns Why a server could not be reached, as a short phrase to print after the server's name. */
export function describeDialError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof AggregateError) return describeEachAddress(error, describeDialError);
  if (isCertificateAlert(error)) return refusesCertificate;
  return problems[getErrorCode(error)] ?? describeTlsError(error);
}

/**
 * Says why a server may have ended a connection before the session began. With TLS 1.3, a client learns only
 * then that its certificate was refused, and not always by an alert.
 */
export function explainEarlyClose(error: Error | null, usesTls: boolean): string {
  const usual =
    "it has no quorum, its disk is full, or it is behind the last zxid that this session has seen";
  if (!usesTls) return usual;
  if (error !== null && isCertificateAlert(error)) return `it ${refusesCertificate}`;
  const rejected = "it may have rejected this client's certificate; see its log";
  return error === null ? `${rejected}. Otherwise ${usual}` : rejected;
}

/** Each runtime spells the alert in its own way, in the message or only in the code. */
export function isCertificateAlert(error: Error): boolean {
  return /alert[ _:]+(?:bad.?certificate|certificate|unknown.?ca|handshake)/i.test(
    `${getErrorCode(error)} ${error.message}`,
  );
}

/** @returns One description if all addresses of a host failed alike; otherwise one per address. */
export function describeEachAddress(error: Error, describe: (error: Error) => string): string {
  const errors = splitByAddress(error);
  const texts = errors.map(describe);
  if (new Set(texts).size === 1) return texts[0];
  return errors.map(({ address }, index) => `at ${address}: ${texts[index]}`).join("; ");
}

/**
 * For a name with several addresses, node:net gives one error that has only the code of the first. An address
 * that this machine cannot use, as ::1 in a container without IPv6, counts only if there is no other.
 */
export function splitByAddress(error: Error): readonly (Error & { readonly address?: string })[] {
  const all: Error[] = error instanceof AggregateError ? error.errors : [error];
  const usable = all.filter((each) => !/^E(?:ADDRNOTAVAIL|AFNOSUPPORT)$/.test(getErrorCode(each)));
  return usable.length > 0 ? usable : all;
}

/** @returns True if the connection timed out, or the server's host or network is unreachable. */
export function isUnreachable(error: unknown): boolean {
  return error instanceof Error &&
    /^E(?:TIMEDOUT|HOSTUNREACH|HOSTDOWN|NETUNREACH)$/.test(getErrorCode(error));
}

export function getErrorCode(error: Error): string {
  return (error as { code?: string }).code ?? "";
}
