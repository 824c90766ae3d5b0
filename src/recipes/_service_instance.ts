/** Service instances as Curator's discovery writes them: one JSON object per znode, with all keys. */
import { storedData } from "./internals.ts";

/** Curator's kinds of registration. */
export const serviceTypes = ["DYNAMIC", "STATIC", "PERMANENT", "DYNAMIC_SEQUENTIAL"] as const;

/** One running instance of a service, with the fields of Curator's `ServiceInstance`. */
export interface ServiceInstance {
  /** Name of the service. */
  readonly name: string;
  readonly id: string;
  readonly address: string | null;
  readonly port: number | null;
  readonly sslPort: number | null;
  /** Data for the instance's clients; any JSON. */
  readonly payload: unknown;
  /** Time of registration, in milliseconds since 1970. */
  readonly registrationTimeUTC: number;
  /**
   * `DYNAMIC` (the default) ends with its session. So does `DYNAMIC_SEQUENTIAL`, and several such instances
   * may have the same id. `STATIC` and `PERMANENT` stay until they are unregistered.
   */
  readonly serviceType: "DYNAMIC" | "STATIC" | "PERMANENT" | "DYNAMIC_SEQUENTIAL";
  readonly uriSpec:
    | { readonly parts: readonly { readonly value: string; readonly variable: boolean }[] }
    | null;
  /** False for an instance that clients should not use now. */
  readonly enabled: boolean;
}

/** @returns The instance as JSON text, to be stored in its znode. */
export function instanceToJson(instance: ServiceInstance): string {
  const { name, id, address, port, sslPort, payload, registrationTimeUTC, serviceType, uriSpec } = instance;
  return JSON.stringify({
    name,
    id,
    address,
    port,
    sslPort,
    payload,
    registrationTimeUTC,
    serviceType,
    uriSpec,
    // Curator's own serializer omits this field if it is true.
    ...(instance.enabled ? {} : { enabled: false }),
  });
}

/** @returns True if `value` has the form of a `uriSpec`. */
export function isUriSpec(value: unknown): value is NonNullable<ServiceInstance["uriSpec"]> {
  const parts = (value as ServiceInstance["uriSpec"] | undefined)?.parts;
  return Array.isArray(parts) && parts.every((part) => typeof part?.value === "string");
}

/** @returns Null if the znode is not a service instance: another program may have created it. */
export function instanceFromJson(data: Uint8Array | null): ServiceInstance | null {
  let value: Partial<ServiceInstance>;
  try {
    value = JSON.parse(new TextDecoder().decode(data ?? undefined));
  } catch {
    return null;
  }
  if (typeof value?.name !== "string" || typeof value.id !== "string") return null;
  const instance: ServiceInstance = {
    name: value.name,
    id: value.id,
    address: typeof value.address === "string" ? value.address : null,
    port: typeof value.port === "number" ? value.port : null,
    sslPort: typeof value.sslPort === "number" ? value.sslPort : null,
    payload: value.payload ?? null,
    registrationTimeUTC: typeof value.registrationTimeUTC === "number" ? value.registrationTimeUTC : 0,
    serviceType: serviceTypes.find((type) => type === value.serviceType) ?? "DYNAMIC",
    uriSpec: isUriSpec(value.uriSpec) ? value.uriSpec : null,
    enabled: value.enabled !== false,
  };
  storedData.set(instance, data);
  return instance;
}
