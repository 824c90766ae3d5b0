/** Kerberos through the system's library, MIT's libgssapi_krb5. It is loaded on first use. */
import { CString, dlopen, type Pointer, ptr, read, toArrayBuffer } from "bun:ffi";
import type { KerberosSection } from "../../config/jaas.ts";
import { type GssContext, GssError } from "../../protocol/sasl/gssapi.ts";
import { clearKeyVersion } from "./kerberos_token.ts";

const libraries = ["libgssapi_krb5.so.2", "libgssapi_krb5.dylib", "/usr/lib/libgssapi_krb5.dylib"];
const missing =
  "Kerberos needs the system's library libgssapi_krb5: install libgssapi-krb5-2 (Debian, Ubuntu), " +
  "krb5-libs (Fedora, Alpine)";

const symbols = {
  gss_import_name: { args: ["ptr", "ptr", "ptr", "ptr"], returns: "u32" },
  gss_canonicalize_name: { args: ["ptr", "u64", "ptr", "ptr"], returns: "u32" },
  gss_acquire_cred_from: {
    args: ["ptr", "u64", "u32", "ptr", "i32", "ptr", "ptr", "u64", "ptr"],
    returns: "u32",
  },
  gss_store_cred_into: {
    args: ["ptr", "u64", "i32", "ptr", "u32", "u32", "ptr", "u64", "u64"],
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
  // These are in libkrb5, which the library loads.
  krb5_init_context: { args: ["ptr"], returns: "i32" },
  krb5_free_context: { args: ["u64"], returns: "void" },
  krb5_cc_resolve: { args: ["u64", "ptr", "ptr"], returns: "i32" },
  krb5_cc_destroy: { args: ["u64", "u64"], returns: "i32" },
  krb5_get_host_realm: { args: ["u64", "ptr", "ptr"], returns: "i32" },
  krb5_free_host_realm: { args: ["u64", "u64"], returns: "i32" },
} as const;

type Library = ReturnType<typeof dlopen<typeof symbols>>["symbols"];

/** The high bits of a GSS status, which hold the calling error and the routine error. */
const errorMask = 0xffff0000;
const continueNeeded = 1;
/** The minor status if the keytab has no key with the ticket's version number (KRB5KRB_AP_ERR_BADKEYVER). */
const noSuchKeyVersion = 0x96c73a2cn;
/** The minor status if the KDC has refused a key (KRB5KDC_ERR_PREAUTH_FAILED). */
const preauthenticationFailed = 0x96c73a18n;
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
class GssBuffer {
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

/** Set by {@link load}, which each exported function calls first. */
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
function copyAndFreeBuffer({ struct }: GssBuffer): Uint8Array {
  const length = Number(struct[0]);
  const bytes = length === 0
    ? new Uint8Array(0)
    : new Uint8Array(toArrayBuffer(Number(struct[1]) as Pointer, 0, length)).slice();
  gss.gss_release_buffer(cell(), struct);
  return bytes;
}

const isError = (status: number) => (status & errorMask) !== 0;

/** @returns The library's own text for the last error of this thread. */
function describeStatus(status: number, minor: Memory): string {
  const words = [[status, 1], [Number(minor[0] & 0xffffffffn), 2]].map(([code, kind]) => {
    const message = new GssBuffer();
    gss.gss_display_status(cell(), code, kind, 0n, cell(), message.struct);
    return new TextDecoder().decode(copyAndFreeBuffer(message));
  });
  return words.filter((word) => word !== "").join(", ");
}

/** The KDC has refused the key in a keytab, and may count that towards locking the account. */
export class WrongKeyError extends GssError {}

/** @throws {GssError} If `status` is an error. */
function checkStatus(status: number, minor: Memory, what: string): void {
  if (!isError(status)) return;
  const message = `${what}: ${describeStatus(status, minor)}`;
  if (minor[0] !== preauthenticationFailed) throw new GssError(message);
  throw new WrongKeyError(`${message}. Replace the keytab by one with the current key`);
}

/** Type of names that have the form `service/host@REALM` (GSS_KRB5_NT_PRINCIPAL_NAME). */
const principalName = new GssBuffer(Uint8Array.fromHex("2a864886f71201020201"));
const kerberos = new GssBuffer(Uint8Array.fromHex("2a864886f712010202"));
/** A `gss_OID_set_desc`. By default the library would try a wrong key once for each of its mechanisms. */
const onlyKerberos = new BigUint64Array([1n, addressOf(kerberos.struct)]);

function importName(principal: string): Memory {
  const [minor, name] = [cell(), cell()];
  const input = new GssBuffer(text.encode(principal));
  const status = gss.gss_import_name(minor, input.struct, principalName.struct, name);
  checkStatus(status, minor, `principal ${principal}`);
  return name;
}

/** @returns A name as text. Frees the library's memory. */
function formatAndFreeName(name: Memory): string {
  const shown = new GssBuffer();
  gss.gss_display_name(cell(), name[0], shown.struct, 0n);
  gss.gss_release_name(cell(), name);
  return new TextDecoder().decode(copyAndFreeBuffer(shown));
}

/** @returns The realm of a principal; the default realm if it names none. @throws {GssError} */
export function findRealm(principal: string): string {
  load();
  const [minor, name, whole] = [cell(), importName(principal), cell()];
  const status = gss.gss_canonicalize_name(minor, name[0], kerberos.struct, whole);
  gss.gss_release_name(cell(), name);
  checkStatus(status, minor, `principal ${principal}`);
  return formatAndFreeName(whole).replace(/.*@/s, "");
}

/** Calls `use` with a `krb5_context`. @returns Undefined if the library cannot make one. */
function withLibraryContext<T>(use: (context: bigint) => T): T | undefined {
  load();
  const context = cell();
  if (gss.krb5_init_context(context) !== 0) return undefined;
  const result = use(context[0]);
  gss.krb5_free_context(context[0]);
  return result;
}

/** Adds the realm that `[domain_realm]` in krb5.conf gives the host of `service/host`, if there is one. */
function addHostRealm(principal: string): string {
  const host = /^[^/@]+\/([^/@]+)$/.exec(principal)?.[1];
  const realm = host && withLibraryContext((context) => {
    const realms = cell();
    if (gss.krb5_get_host_realm(context, cString(host), realms) !== 0) return undefined;
    const first = new CString(read.ptr(Number(realms[0]) as Pointer) as Pointer).toString();
    gss.krb5_free_host_realm(context, realms[0]);
    return first;
  });
  return realm ? `${principal}@${realm}` : principal;
}

/** Where the library finds keys and tickets, by its own names for these places. */
type Places = Readonly<Partial<Record<"keytab" | "client_keytab" | "ccache", string>>>;

/** A `gss_key_value_set_desc`, and the strings it points to. */
class CredentialStore {
  /** Null for the library's defaults. */
  readonly struct: Memory | null;
  readonly #strings: Uint8Array[];
  readonly #elements: Memory;

  constructor(places: Places) {
    const pairs = Object.entries(places).filter(([, place]) => place !== undefined);
    this.#strings = pairs.flat().map(cString);
    this.#elements = new BigUint64Array(this.#strings.map(addressOf));
    this.struct = pairs.length === 0
      ? null
      : new BigUint64Array([BigInt(pairs.length), addressOf(this.#elements)]);
  }
}

/**
 * @param principal Undefined for the owner of the cached tickets.
 * @param target Names the other side in the message, if there is no principal to name.
 * @param lifetime Gets the time until the credential expires, in seconds.
 */
function acquireCredential(
  principal: string | undefined,
  usage: number,
  places: Places,
  target = "",
  lifetime: Memory | null = null,
): Memory {
  load();
  const [minor, credential, store] = [cell(), cell(), new CredentialStore(places)];
  const name = principal === undefined ? cell() : importName(principal);
  const status = gss.gss_acquire_cred_from(
    minor,
    name[0],
    0xffffffff,
    usage === forInitiating ? onlyKerberos : null,
    usage,
    store.struct,
    credential,
    0n,
    lifetime,
  );
  gss.gss_release_name(cell(), name);
  const keyTab = places.keytab ?? places.client_keytab;
  const owner = `principal ${principal}${keyTab === undefined ? "" : ` in ${keyTab}`}`;
  checkStatus(status, minor, principal === undefined ? `no ticket for ${target}` : owner);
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
    const [minor, input, output] = [cell(), new GssBuffer(message), new GssBuffer()];
    const status = gss.gss_wrap(minor, this.context[0], 0, 0, input.struct, 0n, output.struct);
    checkStatus(status, minor, "cannot wrap a message");
    return copyAndFreeBuffer(output);
  }

  unwrap(token: Uint8Array): Uint8Array {
    const [minor, input, output] = [cell(), new GssBuffer(token), new GssBuffer()];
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
    return this.#accept(token, "Kerberos rejected the client", true);
  }

  #accept(token: Uint8Array, what: string, mayTryNewestKey: boolean): Uint8Array {
    const [minor, name, input, output] = [cell(), cell(), new GssBuffer(token), new GssBuffer()];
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
    if (mayTryNewestKey && isError(status) && minor[0] === noSuchKeyVersion) {
      // Java then takes the principal's newest key. A keytab from `ktutil` has whatever number was typed.
      const both = `${what}: ${describeStatus(status, minor)}. With the newest key`;
      return this.#accept(clearKeyVersion(token), both, false);
    }
    checkStatus(status, minor, what);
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
    this.#target = importName(addHostRealm(target));
  }

  step(token: Uint8Array): Uint8Array {
    const [minor, input, output, lifetime] = [cell(), new GssBuffer(token), new GssBuffer(), cell()];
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
    gss.gss_release_cred(cell(), this.#credential);
  }
}

/**
 * Opens the keytab of a server at once, so that a wrong one stops the server's start.
 *
 * @returns A function that makes the server's side of a new login.
 * @throws {GssError}
 */
export function createKerberosAcceptor(
  { principal, keyTab }: KerberosSection & { readonly principal: string },
): () => GssContext {
  const credential = acquireCredential(principal, forAccepting, { keytab: keyTab });
  const realm = findRealm(principal);
  return () => new AcceptingContext(credential, realm);
}

/**
 * Makes the client's side of a login with the tickets of `kinit`. Its first step may block this thread while
 * the library asks the Kerberos server (KDC).
 *
 * @param target Principal of the server.
 * @param principal Undefined for the user who ran `kinit`.
 * @throws {GssError}
 */
export function createKinitInitiator(target: string, principal: string | undefined): InitiatingContext {
  return new InitiatingContext(acquireCredential(principal, forInitiating, {}, target), target);
}

/**
 * Puts a ticket-granting ticket into a new cache in memory. With a keytab, it blocks this thread while the
 * library asks the KDC. Without one, it copies the tickets of `kinit`.
 *
 * @param target Names the other side in the message, if there is no principal to name.
 * @returns Time until the ticket expires, in seconds.
 * @throws {GssError}
 */
export function fillCache(cache: string, { principal, keyTab }: KerberosSection, target: string): number {
  const [minor, lifetime, ccache] = [cell(), cell(), `MEMORY:${cache}`];
  const hasKey = principal !== undefined && keyTab !== undefined;
  const places = hasKey ? { client_keytab: keyTab, ccache } : {};
  const credential = acquireCredential(principal, forInitiating, places, target, lifetime);
  const store = new CredentialStore({ ccache });
  const status = hasKey ? 0 : gss.gss_store_cred_into(
    minor,
    credential[0],
    forInitiating,
    kerberos.struct,
    1,
    0,
    store.struct,
    0n,
    0n,
  );
  gss.gss_release_cred(cell(), credential);
  checkStatus(status, minor, `cannot keep the ticket for ${target}`);
  return Number(lifetime[0]);
}

/**
 * Makes the client's side of a login with the tickets in a cache in memory. It does not ask the KDC, provided
 * that the cache has a valid ticket for `target`.
 *
 * @throws {GssError}
 */
export function createCachedInitiator(target: string, cache: string): InitiatingContext {
  // With an empty keytab, the library cannot renew tickets by itself.
  const places = { ccache: `MEMORY:${cache}`, client_keytab: "MEMORY:empty" };
  return new InitiatingContext(acquireCredential(undefined, forInitiating, places, target), target);
}

/** Frees a cache in memory. */
export function destroyCache(cache: string): void {
  withLibraryContext((context) => {
    const handle = cell();
    if (gss.krb5_cc_resolve(context, cString(`MEMORY:${cache}`), handle) === 0) {
      gss.krb5_cc_destroy(context, handle[0]);
    }
  });
}
