/** Kerberos login. The application supplies the Kerberos library. */
import { GssapiClient, GssError } from "../protocol/sasl/gssapi.ts";
import type { SaslMechanism } from "./types.ts";
import { findFunctionProblem } from "./arguments.ts";
import { makeBadArgumentsError } from "./errors.ts";

/**
 * One side of a Kerberos exchange, as `initializeClient()` of the npm package `kerberos` makes it. All texts
 * are base64.
 */
export interface KerberosClient {
  /** True once mutual authentication is complete. */
  readonly contextComplete: boolean;
  /** Takes the server's token. Resolves to the client's next token; empty or null if there is none. */
  step(challenge: string): Promise<string | null>;
  wrap(message: string): Promise<string | null>;
  unwrap(token: string): Promise<string | null>;
}

/**
 * Makes a login by Kerberos for the option `sasl`. This client has no dependencies, so the program supplies
 * the Kerberos library.
 *
 * @example
 * ```ts
 * import { initializeClient } from "kerberos";
 * const sasl = kerberosLogin((host) => initializeClient(`zookeeper@${host}`));
 * await using zk = await connect("zk1.example.org:2181", { sasl });
 * ```
 * @param begin Begins an exchange with the server of this name. Called for each connection.
 */
export function kerberosLogin(
  begin: (host: string) => KerberosClient | Promise<KerberosClient>,
): SaslMechanism {
  const problem = findFunctionProblem(begin, "begin");
  if (problem !== null) throw makeBadArgumentsError("kerberosLogin", null, problem);
  return async (host) => {
    const client = await begin(host);
    const call = async (work: Promise<string | null>) => {
      try {
        return Uint8Array.fromBase64(await work ?? "");
      } catch (error) {
        throw new GssError(error instanceof Error ? error.message : String(error));
      }
    };
    const context = {
      get isEstablished() {
        return client.contextComplete;
      },
      step: (token: Uint8Array) => call(client.step(token.toBase64())),
      wrap: (message: Uint8Array) => call(client.wrap(message.toBase64())),
      unwrap: (token: Uint8Array) => call(client.unwrap(token.toBase64())),
      // The library frees its resources when the object is garbage-collected.
      close() {},
    };
    return new GssapiClient(context, `zookeeper/${host}`);
  };
}
