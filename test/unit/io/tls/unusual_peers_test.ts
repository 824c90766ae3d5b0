/**
 * Unusual certificates and damaged handshakes, at the code that accepts and dials. Each case gets its own
 * port, since a port logs only one refusal a second. `test/e2e/tls/unusual_input_test.ts` tries real servers.
 */
import { describe, expect, spyOn, test } from "bun:test";
import { AssertionError } from "../../../../src/base/assert.ts";
import { type LogFields, silentLogger } from "../../../../src/base/log.ts";
import { ignoringEvents, type Socket } from "../../../../src/base/network.ts";
import type { TlsSettings } from "../../../../src/config/tls_config.ts";
import { BunNetwork } from "../../../../src/io/network/bun_network.ts";
import { FailedHandshakes } from "../../../../src/io/tls/failed_handshakes.ts";
import { PeerNames } from "../../../../src/io/tls/peer_names.ts";
import { TlsIdentity } from "../../../../src/io/tls/tls_identity.ts";
import { judgeSafely, makeVerdict } from "../../../../src/io/tls/verdict.ts";
import { listCertificateCases, usualCertificate, writeStores } from "../../../fuzz/certificate_cases.ts";
import {
  askSecurely,
  damageHandshake,
  damages,
  handshakeRecords,
  showCertificate,
} from "../../../fuzz/tls_wire.ts";
import { failure } from "../../../kit/failure.ts";
import { countCases, pickCases, slowTest } from "../../../kit/runner/quick_run.ts";
import type { RawCertificate } from "../../../kit/tls/raw_certificate.ts";
import { until } from "../../../kit/wait.ts";

const stores = writeStores();
const file = (path: string) => ({ path, password: "", passwordPath: undefined, key: "ssl.keyStore" });
const settings: TlsSettings = {
  prefix: "ssl.",
  keyStore: file(stores.keyStore),
  trustStore: file(stores.trustStore),
  revokedPath: undefined,
  clientAuth: "need",
  versions: ["TLSv1.2", "TLSv1.3"],
  cipherSuites: undefined,
};
const identity = new TlsIdentity(settings, silentLogger);
const names = { resolve: (name: string) => Promise.resolve(name === "localhost" ? ["127.0.0.1"] : []) };
const peers = new PeerNames({
  config: { checksNames: true, checksCallers: true },
  memberHosts: () => ["zk1.test"],
  resolve: (name) => names.resolve(name),
});
const ports = { clients: {}, "clients with host names": { checksClientHosts: true }, servers: { peers } };
const accepted = "accepted";

/** @returns For the connection that `call` makes: {@link accepted}, the logged reason, or "". */
async function judgeCaller(
  port: keyof typeof ports,
  call: (port: number) => Promise<unknown>,
): Promise<string> {
  const results: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, fields?: LogFields) => results.push(String(fields?.reason)),
  };
  const network = new BunNetwork({ tls: { identity, logger, ...ports[port] } });
  network.resolve = (name) => names.resolve(name);
  const accept = (socket: Socket) => {
    results.push(accepted);
    socket.end();
    return ignoringEvents;
  };
  const listener = await network.listen("127.0.0.1", 0, accept, undefined, "required");
  await call(listener.port);
  await until("no pending handshake", () => network.handshakes.pending === 0);
  listener.close();
  expect(results.length).toBeLessThan(2);
  return results[0] ?? "";
}

const judgeShown = (port: keyof typeof ports, shown: RawCertificate) =>
  judgeCaller(port, (number) => askSecurely(number, shown, "hello"));

async function judgeDialled(shown: RawCertificate): Promise<string> {
  const port = await showCertificate(shown);
  const network = new BunNetwork({ dialTls: { identity, peers, failures: new FailedHandshakes() } });
  return await network.dial("127.0.0.1", port, 60_000, () => ignoringEvents).then((socket) => {
    socket.destroy();
    return accepted;
  }, ({ message }) => message);
}

const cases = listCertificateCases(1, countCases(40));
const findCase = (title: string) => cases.find((each) => each.title === title)!;

slowTest("an unusual certificate is accepted only if it is valid, and refused with a reason", async () => {
  for (const shown of pickCases(cases)) {
    const { title, isValid } = shown;
    const results = [
      await judgeShown("clients", shown),
      await judgeShown("clients with host names", shown),
      await judgeShown("servers", shown),
      await judgeDialled(shown),
    ];
    expect([title, results[0] === accepted]).toEqual([title, isValid]);
    for (const result of results) {
      expect(`${title}: ${result}`).toMatch(isValid ? /: accepted$|certificate/ : /certificate/);
      expect(`${title}: ${result}`).not.toMatch(/bug|undefined|null/);
    }
  }
});

test.each([
  [
    "a SPIFFE id: expired",
    "the certificate of URI:spiffe://test/pod, signed by CN=Trusted, is not valid here",
  ],
  ["no subject: expired", "the certificate of (no name), signed by CN=Trusted, is not valid here"],
  ["no subject: trusted", "for (no name), expected"],
])("a certificate with %s is named in the log", async (title, reason) => {
  expect(await judgeShown("servers", findCase(title))).toContain(reason);
  expect(await judgeDialled(findCase(title))).toContain(reason);
});

test("a subject that cannot be read is refused", async () => {
  expect(await judgeShown("clients", findCase("an attribute beyond Java's limit: trusted")))
    .toBe("a name in its certificate cannot be read: an object identifier is too large");
});

slowTest.each([...handshakeRecords])(
  "a damaged handshake of %s is refused, for a true reason",
  async (maxVersion, records) => {
    const reasons = new Set<string>();
    for (const damage of damages) {
      // The last step damages the record after the handshake.
      for (let step = 0; step <= records; step++) {
        const result = await judgeCaller(
          "clients",
          (port) => damageHandshake(port, { ...usualCertificate, maxVersion }, step, damage),
        );
        expect([damage, step, result === accepted]).toEqual([damage, step, step === records]);
        reasons.add(result);
      }
    }
    expect(reasons).toContain("a TLS message is damaged");
    expect([...reasons].join()).not.toMatch(/password|bug|not valid/);
  },
);

describe("an exception", () => {
  const bug = /this is a bug in zoon: TypeError: unexpected\n +at /;
  const fail = () => {
    throw new TypeError("unexpected");
  };

  test("in a check of a caller refuses that caller", async () => {
    using _ = spyOn(identity, "findPeerProblem").mockImplementation(fail);
    expect(await judgeShown("clients", usualCertificate)).toMatch(bug);
  });

  test.each(["clients with host names", "servers"] as const)(
    "in a check that waits for DNS refuses %s",
    async (port) => {
      const shown = findCase("a BMPString: trusted");
      expect(await judgeShown(port, shown)).toBe(accepted);
      using _ = spyOn(names, "resolve").mockImplementation(() => Promise.resolve().then(fail));
      expect(await judgeShown(port, shown)).toMatch(bug);
    },
  );

  test("in a check of a dialled server fails that dial", async () => {
    expect(await judgeDialled(usualCertificate)).toBe(accepted);
    using _ = spyOn(peers, "findDialledPeerProblem").mockImplementation(fail);
    expect(await judgeDialled(usualCertificate)).toMatch(bug);
  });

  test("at the start of TLS costs that connection, accepted or dialled", async () => {
    Object.defineProperty(identity, "options", { get: fail, configurable: true });
    using _ = { [Symbol.dispose]: () => void Reflect.deleteProperty(identity, "options") };
    expect(await judgeShown("clients", usualCertificate)).toMatch(bug);
    expect(await judgeDialled(usualCertificate)).toMatch(bug);
  });

  test("while an accepted certificate is read is a bug, unless the certificate is to blame", () => {
    const unreadable = new Proxy(usualCertificate.raw, { get: fail });
    expect(judgeSafely(() => makeVerdict(unreadable, undefined)).problem).toMatch(bug);
  });

  test("is not caught if it is a failed assertion", async () => {
    const broken = () => {
      throw new AssertionError("broken rule");
    };
    expect(() => judgeSafely(broken)).toThrow(AssertionError);
    const later = judgeSafely(() => Promise.resolve().then(broken));
    expect(await failure(Promise.resolve(later))).toBeInstanceOf(AssertionError);
  });
});
