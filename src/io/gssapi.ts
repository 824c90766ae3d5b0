/** Kerberos through the system's library, MIT's libgssapi_krb5. It is loaded on first use. */
import { dlopen, type Pointer, ptr, toArrayBuffer } from "bun:ffi";
import type { KerberosSection } from "../config/jaas.ts";
import { type GssContext, GssError } from "../protocol/sasl/gssapi.ts";

const libraries = ["libgssapi_krb5.so.2", "libgssapi_krb5.dylib", "/usr/lib/libgssapi_krb5.dylib"];
const missing =
  "Kerberos needs the system's library libgssapi_krb5: install libgssapi-krb5-2 (Debian, Ubuntu), " +
  "krb5-libs (Fedora, Alpine)";

const symbols = {
  gss_import_name: { args: ["ptr", "ptr", "ptr", "ptr"], returns: "u32" },
  gss_acquire_cred_from: {
    args: ["ptr", "u64", "u32", "u64", "i32", "ptr", "ptr", "u64", "u64"],
    returns: "u32",
  },
  gss_accept_sec_context: {
    args: ["ptr", "ptr", "u64", "ptr", "u64", "ptr", "u64", "ptr", "u64", "u64", "u64"],
    returns: "u32",
  },
  gss_init_sec_context: {
    args: ["ptr", "u64", "ptr", "u64", "ptr", "u32", "u32", "u64", "ptr", "u64", "ptr", "u64", "ptr"],
    returns: "u32",
  },
  gss_wrap: { args: ["ptr", "u64", "i32", "u32", "ptr", "u64", "ptr"], returns: "u32" },
  gss_unwrap: { args: ["ptr", "u64", "ptr", "ptr", "u64", "u64"], returns: "u32" },
  gss_display_name: { args: ["ptr", "u64", "ptr", "u64"], returns: "u32" },
  gss_display_status: { args: ["ptr", "u32", "i32", "u64", "ptr", "ptr"], returns: "u32" },
  gss_release_buffer: { args: ["ptr", "ptr"], returns: "u32" },
  gss_release_name: { args: ["ptr", "ptr"], returns: "u32" },
  gss_release_cred: { args: ["ptr", "ptr"], returns: "u32" },
  gss_delete_sec_context: { args: ["ptr", "ptr", "u64"], returns: "u32" },
} as const;

type Library = ReturnType<typeof dlopen<typeof symbols>>["symbols"];

/** The high bits of a GSS status, which hold the calling error and the routine error. */
const errorMask = 0xffff0000;
const continueNeeded = 1;
const [forInitiating, forAccepting] = [1, 2];
/** Mutual authentication, and detection of replayed, reordered and changed messages. */
const requestFlags = 2 | 4 | 8 | 32;

/** Memory for a C struct or out parameter. It must stay referenced as long as C code may read it. */
type Memory = BigUint64Array;
const cell = (): Memory => new BigUint64Array(1);
const addressOf = (view: NodeJS.TypedArray): bigint => BigInt(ptr(view));

/**
 * A `gss_buffer_desc` or `gss_OID_desc`, and the bytes it points to. Both structs hold a length and a
 * pointer.
 */
class Buffer {
  readonly struct = new BigUint64Array(2);
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array = new Uint8Array(0)) {
    // An empty array has no address.
    this.#bytes = bytes.length === 0 ? new Uint8Array(1) : bytes;
    if (bytes.length > 0) this.struct.set([BigInt(bytes.length), addressOf(this.#bytes)]);
  }
}

const text = new TextEncoder();
const cString = (value: string) => text.encode(`${value}\0`);

/** Set by {@link load}, which every login calls first. */
let gss: Library;

/** Loads the Kerberos library. @throws {GssError} If it is not installed. */
function load(): void {
  for (const name of libraries) {
    try {
      gss ??= dlopen(name, symbols).symbols;
      return;
    } catch {
      // Try the next name of the library.
    }
  }
  throw new GssError(missing);
}

/** @returns A copy of what the library wrote into a buffer. Frees the library's memory. */
function copyAndFreeBuffer({ struct }: Buffer): Uint8Array {
  const length = Number(struct[0]);
  const bytes = length === 0
    ? new Uint8Array(0)
    : new Uint8Array(toArrayBuffer(Number(struct[1]) as Pointer, 0, length)).slice();
  gss.gss_release_buffer(cell(), struct);
  return bytes;
}

/** @throws {GssError} If `status` is an error. Its message has the library's own text. */
function checkStatus(status: number, minor: Memory, what: string): void {
  if ((status & errorMask) === 0) return;
  const words = [[status, 1], [Number(minor[0] & 0xffffffffn), 2]].map(([code, kind]) => {
    const message = new Buffer();
    gss.gss_display_status(cell(), code, kind, 0n, cell(), message.struct);
    return new TextDecoder().decode(copyAndFreeBuffer(message));
  });
  throw new GssError(`${what}: ${words.filter((word) => word !== "").join(", ")}`);
}

/** Type of names that have the form `service/host@REALM` (GSS_KRB5_NT_PRINCIPAL_NAME). */
const principalName = new Buffer(Uint8Array.fromHex("2a864886f71201020201"));
const kerberos = new Buffer(Uint8Array.fromHex("2a864886f712010202"));

function importName(principal: string): Memory {
  const [minor, name] = [cell(), cell()];
  const input = new Buffer(text.encode(principal));
  const status = gss.gss_import_name(minor, input.struct, principalName.struct, name);
  checkStatus(status, minor, `principal ${principal}`);
  return name;
}

/** @returns A name as text. Frees the library's memory. */
function formatAndFreeName(name: Memory): string {
  const shown = new Buffer();
  gss.gss_display_name(cell(), name[0], shown.struct, 0n);
  gss.gss_release_name(cell(), name);
  return new TextDecoder().decode(copyAndFreeBuffer(shown));
}

/** A principal, and where its key comes from. */
interface Identity {
  readonly principal: string;
  /** Path of a keytab. Undefined: the tickets that `kinit` got, or the system's keytab. */
  readonly keyTab: string | undefined;
  /** Name of the in-memory cache for tickets obtained with the keytab. */
  readonly cache?: string;
}

function acquireCredential({ principal, keyTab, cache = principal }: Identity, usage: number): Memory {
  const [minor, credential] = [cell(), cell()];
  const name = importName(principal);
  const settings = keyTab === undefined
    ? []
    : usage === forAccepting
    ? [["keytab", keyTab]]
    : [["client_keytab", keyTab], ["ccache", `MEMORY:${cache}`]];
  const strings = settings.flat().map(cString);
  const elements = new BigUint64Array([...strings.map(addressOf), 0n]);
  const store = new BigUint64Array([BigInt(settings.length), addressOf(elements)]);
  const status = gss.gss_acquire_cred_from(
    minor,
    name[0],
    0xffffffff,
    0n,
    usage,
    settings.length === 0 ? null : store,
    credential,
    0n,
    0n,
  );
  gss.gss_release_name(cell(), name);
  checkStatus(status, minor, `principal ${principal}${keyTab === undefined ? "" : ` in ${keyTab}`}`);
  return credential;
}

/**
 * Frees the contexts of unfinished logins. `gss_delete_sec_context` does nothing to one that is freed
 * already.
 */
const forgotten = new FinalizationRegistry<Memory>((context) => {
  if (context[0] !== 0n) gss.gss_delete_sec_context(cell(), context, 0n);
});

/** What the client's and the server's side of a Kerberos login have in common. */
abstract class Context implements GssContext {
  protected readonly context = cell();
  isEstablished = false;
  abstract readonly peer: string;

  constructor() {
    forgotten.register(this, this.context);
  }

  abstract step(token: Uint8Array): Uint8Array;

  wrap(message: Uint8Array): Uint8Array {
    const [minor, input, output] = [cell(), new Buffer(message), new Buffer()];
    const status = gss.gss_wrap(minor, this.context[0], 0, 0, input.struct, 0n, output.struct);
    checkStatus(status, minor, "cannot wrap a message");
    return copyAndFreeBuffer(output);
  }

  unwrap(token: Uint8Array): Uint8Array {
    const [minor, input, output] = [cell(), new Buffer(token), new Buffer()];
    const status = gss.gss_unwrap(minor, this.context[0], input.struct, output.struct, 0n, 0n);
    checkStatus(status, minor, "a login message failed its integrity check");
    return copyAndFreeBuffer(output);
  }

  close(): void {
    if (this.context[0] !== 0n) gss.gss_delete_sec_context(cell(), this.context, 0n);
  }
}

/** The server's side of a login. */
class AcceptingContext extends Context {
  readonly ownRealm: string;
  readonly #credential: Memory;
  peer = "";

  constructor(credential: Memory, ownRealm: string) {
    super();
    this.ownRealm = ownRealm;
    this.#credential = credential;
  }

  step(token: Uint8Array): Uint8Array {
    const [minor, name, input, output] = [cell(), cell(), new Buffer(token), new Buffer()];
    const status = gss.gss_accept_sec_context(
      minor,
      this.context,
      this.#credential[0],
      input.struct,
      0n,
      name,
      0n,
      output.struct,
      0n,
      0n,
      0n,
    );
    const reply = copyAndFreeBuffer(output);
    checkStatus(status, minor, "Kerberos rejected the client");
    this.isEstablished = (status & continueNeeded) === 0;
    if (name[0] !== 0n) this.peer = formatAndFreeName(name);
    return reply;
  }
}

/** The client's side of a login. */
export class InitiatingContext extends Context {
  readonly peer: string;
  /** Time until the ticket for the other side expires, in seconds. */
  lifetimeSeconds = 0;
  readonly #credential: Memory;
  readonly #target: Memory;

  constructor(credential: Memory, target: string) {
    super();
    this.#credential = credential;
    this.peer = target;
    this.#target = importName(target);
  }

  step(token: Uint8Array): Uint8Array {
    const [minor, input, output, lifetime] = [cell(), new Buffer(token), new Buffer(), cell()];
    const status = gss.gss_init_sec_context(
      minor,
      this.#credential[0],
      this.context,
      this.#target[0],
      kerberos.struct,
      requestFlags,
      0,
      0n,
      input.struct,
      0n,
      output.struct,
      0n,
      lifetime,
    );
    const next = copyAndFreeBuffer(output);
    checkStatus(status, minor, `no ticket for ${this.peer}`);
    this.isEstablished = (status & continueNeeded) === 0;
    this.lifetimeSeconds = Number(lifetime[0] & 0xffffffffn);
    return next;
  }

  override close(): void {
    super.close();
    gss.gss_release_name(cell(), this.#target);
    if (this.#credential[0] !== 0n) gss.gss_release_cred(cell(), this.#credential);
  }
}

/**
 * Opens the keytab of a server at once, so that a wrong one stops the server's start.
 *
 * @returns A function that makes the server's side of a new login.
 * @throws {GssError}
 */
export function createKerberosAcceptor(identity: Identity): () => GssContext {
  load();
  const credential = acquireCredential(identity, forAccepting);
  // The library adds the system's realm to a principal without one.
  const [, realm = ""] = /@([^@]*)$/.exec(formatAndFreeName(importName(identity.principal))) ?? [];
  return () => new AcceptingContext(credential, realm);
}

/**
 * Makes the client's side of a new login. It may block this thread while the library asks the Kerberos server
 * (KDC).
 *
 * @param target Principal of the server.
 * @param section The client's principal. Without one: the user who ran `kinit`.
 * @param cache Name of the cache in memory for tickets that were got with the keytab. Default: the principal.
 * @throws {GssError}
 */
export function createKerberosInitiator(
  target: string,
  { principal, keyTab }: KerberosSection,
  cache?: string,
): InitiatingContext {
  load();
  const credential = principal === undefined
    ? cell()
    : acquireCredential({ principal, keyTab, cache }, forInitiating);
  return new InitiatingContext(credential, target);
}
