import { beforeEach, describe, expect, spyOn, test } from "bun:test";
import { slowTest } from "../../../../kit/runner/quick_run.ts";
import { createPrivateKey, X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import {
  chmodSync,
  chownSync,
  copyFileSync,
  lstatSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { CertificateFiles, checkNames } from "../../../../../cli/lib/certificates/certificate_files.ts";
import { parseServerNames } from "../../../../../cli/setup/certificates/run.ts";
import { passwordVariable } from "../../../../../cli/lib/connect/tls_flags.ts";
import { expectFailure } from "../../../../kit/failure.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

// Loaded last, as it needs the first import.
const { BasicConstraintsExtension, X509CertificateGenerator, X509Crl } = await import("@peculiar/x509");

const terms = { days: 365, renew: false };
const renewal = { days: 30, renew: true };
let directory = "";

beforeEach(() => {
  directory = makeTempDir();
});

const certificateIn = (name: string) => new X509Certificate(readFileSync(join(directory, name)));
const modeOf = (name: string) => statSync(join(directory, name)).mode & 0o777;

describe("the certificates of a directory", () => {
  test("are signed by its authority for the names of their owners, and only their keys are secret", async () => {
    const files = await CertificateFiles.open(directory, terms);
    await files.ensureCertificate(parseServerNames("ZK1.example,10.0.0.1,2001:db8::0001"), terms);
    await files.ensureCertificate({ name: "client" }, terms);
    const { publicKey } = certificateIn("ca.pem");
    const server = certificateIn("zk1.example.pem");
    expect([server.verify(publicKey), certificateIn("client.pem").verify(publicKey)]).toEqual([true, true]);
    for (const address of ["10.0.0.1", "2001:db8::1", "127.0.0.1", "::1"]) {
      expect(server.checkIP(address), address).toBeDefined();
    }
    expect([server.checkHost("zk1.example"), server.checkHost("zk2.example")]).toEqual([
      "zk1.example",
      undefined,
    ]);
    expect(server.checkPrivateKey(createPrivateKey(readFileSync(join(directory, "zk1.example.pem"))))).toBe(
      true,
    );
    expect(["ca.key", "ca.pem", "client.pem", "zk1.example.pem"].map(modeOf)).toEqual([
      0o600,
      0o644,
      0o600,
      0o600,
    ]);
  });

  test("stay until they are renewed, and then keep their names", async () => {
    const first = await CertificateFiles.open(directory, terms);
    await first.ensureCertificate(parseServerNames("zk1.example"), terms);
    const { serialNumber } = certificateIn("zk1.example.pem");
    const again = await CertificateFiles.open(directory, terms);
    expect((await again.ensureCertificate(parseServerNames("zk1.example"), terms)).state).toBe("kept");
    await expectFailure(
      again.ensureCertificate(parseServerNames("zk1.example,zk1"), terms),
      "lacks the name zk1",
    );
    expect(certificateIn("zk1.example.pem").serialNumber).toBe(serialNumber);
    expect(await again.ensureCertificate(parseServerNames("zk1.example,zk1"), renewal)).toMatchObject({
      state: "renewed",
      owner: { name: "zk1.example", hosts: ["zk1.example", "localhost", "127.0.0.1", "::1", "zk1"] },
    });
    expect(certificateIn("zk1.example.pem").serialNumber).not.toBe(serialNumber);
  });

  test("can be revoked one after the other", async () => {
    const files = await CertificateFiles.open(directory, terms);
    const serials: string[] = [];
    for (const name of ["ada", "bob"]) {
      await files.ensureCertificate({ name }, terms);
      serials.push(certificateIn(`${name}.pem`).serialNumber.toLowerCase());
      await files.revoke(name);
    }
    const list = new X509Crl(readFileSync(join(directory, "revoked.pem"), "utf8"));
    expect(list.entries.map(({ serialNumber }) => serialNumber.replace(/^00/, ""))).toEqual(serials);
    expect(readdirSync(join(directory, "revoked"))).toHaveLength(2);
    expect((await files.ensureCertificate({ name: "ada" }, terms)).state).toBe("new");
  });
});

describe("the authority", () => {
  test("is renewed before it ends, and what it signed stays valid", async () => {
    const files = await CertificateFiles.open(directory, terms);
    await files.ensureCertificate({ name: "client" }, terms);
    const { serialNumber } = certificateIn("ca.pem");
    const { authority } = await CertificateFiles.open(directory, { days: 4000, renew: true });
    expect(authority.state).toBe("renewed");
    const renewed = certificateIn("ca.pem");
    expect(renewed.serialNumber).not.toBe(serialNumber);
    expect(certificateIn("client.pem").verify(renewed.publicKey)).toBe(true);
    expect(certificateIn("client.pem").checkIssued(renewed)).toBe(true);
  });

  slowTest("may be one of the user's own, with an encrypted RSA key", async () => {
    const algorithm = {
      name: "RSASSA-PKCS1-v1_5",
      hash: "SHA-256",
      modulusLength: 2048,
      publicExponent: new Uint8Array([1, 0, 1]),
    };
    const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
    const certificate = await X509CertificateGenerator.createSelfSigned({
      name: "CN=Our CA,O=Example",
      keys,
      extensions: [new BasicConstraintsExtension(true, undefined, true)],
    });
    const key = createPrivateKey({
      key: Buffer.from(await crypto.subtle.exportKey("pkcs8", keys.privateKey)),
      format: "der",
      type: "pkcs8",
    }).export({ type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase: "secret" });
    writeFileSync(join(directory, "ca.pem"), certificate.toString("pem"));
    writeFileSync(join(directory, "ca.key"), key);
    await expectFailure(CertificateFiles.open(directory, terms), passwordVariable);
    process.env[passwordVariable] = "secret";
    const files = await CertificateFiles.open(directory, terms);
    await files.ensureCertificate({ name: "client" }, terms);
    expect(certificateIn("client.pem").verify(certificateIn("ca.pem").publicKey)).toBe(true);
  });

  test("needs both of its files, and they belong together", async () => {
    await CertificateFiles.open(directory, terms);
    const key = readFileSync(join(directory, "ca.key"));
    rmSync(join(directory, "ca.key"));
    await expectFailure(CertificateFiles.open(directory, terms), "ca.key is missing");
    const other = join(directory, "other");
    await CertificateFiles.open(other, terms);
    writeFileSync(join(other, "ca.key"), key);
    await expectFailure(CertificateFiles.open(other, terms), "is not the key of");
    writeFileSync(join(other, "ca.key"), "nonsense");
    await expectFailure(CertificateFiles.open(other, terms), "cannot use the key");
  });
});

test.each(["zk1:2181", "", "a b", "../zk1", "zk1/x", "-x"])("%p is no host", (text) => {
  expect(() => parseServerNames(text)).toThrow("not a host name or address");
});

test("a name has one file", () => {
  expect(() => checkNames(["zk1", "ca"])).toThrow("belongs to the certificate authority");
  expect(() => checkNames(["zk1", "zk1"])).toThrow("named twice");
});

describe.skipIf(process.platform === "win32")("a renewed certificate", () => {
  const isRoot = process.getuid?.() === 0;

  async function issue() {
    const files = await CertificateFiles.open(directory, terms);
    const { path } = await files.ensureCertificate({ name: "a" }, terms);
    return { path, renew: () => files.ensureCertificate({ name: "a" }, renewal) };
  }

  test("is written through a link", async () => {
    const { path, renew } = await issue();
    const target = join(makeTempDir(), "server.pem");
    renameSync(path, target);
    symlinkSync(target, path);
    const before = readFileSync(target, "utf8");
    await renew();
    expect(lstatSync(path).isSymbolicLink()).toBe(true);
    expect(readFileSync(target, "utf8")).not.toBe(before);
  });

  test.each(["ca.pem", "a.pem"])("is refused if it is a link to another's certificate, %s", async (other) => {
    const { path } = await issue();
    const directory = dirname(path);
    symlinkSync(other, join(directory, "b.pem"));
    const before = readFileSync(join(directory, other), "utf8");
    const terms = { days: 1, renew: true };
    const renewing = (await CertificateFiles.open(directory, terms)).ensureCertificate({ name: "b" }, terms);
    await expectFailure(renewing, "b.pem is a link to the certificate of");
    expect(readFileSync(join(directory, other), "utf8")).toBe(before);
  });

  test("replaces a copy of another's certificate", async () => {
    const { path } = await issue();
    copyFileSync(path, join(directory, "b.pem"));
    const files = await CertificateFiles.open(directory, terms);
    expect(await files.ensureCertificate({ name: "b" }, renewal)).toMatchObject({
      state: "renewed",
      owner: { name: "b" },
    });
  });

  test.each([["640", "640"], ["400", "400"], ["644", "600"]])("with mode %s gets %s", async (old, now) => {
    const { path, renew } = await issue();
    chmodSync(path, parseInt(old, 8));
    await renew();
    expect(modeOf("a.pem").toString(8)).toBe(now);
  });

  test.skipIf(!isRoot)("keeps its owner and group", async () => {
    const { path, renew } = await issue();
    chownSync(path, 1234, 5678);
    await renew();
    expect(statSync(path)).toMatchObject({ uid: 1234, gid: 5678 });
  });

  test.skipIf(!isRoot).each([
    [1234, 0, "600", "refused"],
    [0, 5678, "640", "refused"],
    [0, 5678, "600", "renewed"],
  ])("of %d:%d with mode %s is %s if the owner cannot be kept", async (uid, gid, mode, expected) => {
    const { path, renew } = await issue();
    chownSync(path, uid, gid);
    chmodSync(path, parseInt(mode, 8));
    const before = readFileSync(path, "utf8");
    using _chown = spyOn(fs, "fchownSync").mockImplementation(() => {
      throw Object.assign(new Error("EPERM"), { code: "EPERM", syscall: "fchown" });
    });
    const said = await renew().then(({ state }) => state, ({ message }) => message);
    expect(said).toContain(expected === "refused" ? `cannot keep its owner ${uid}:${gid}` : expected);
    expect(readFileSync(path, "utf8") === before).toBe(expected === "refused");
    expect(readdirSync(directory).sort()).toEqual(["a.pem", "ca.key", "ca.pem"]);
  });
});
