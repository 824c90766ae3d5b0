import { basename } from "node:path";
import type { ImagePaths } from "./variables.ts";
import type { Variables } from "./variable_reader.ts";

/** Where Bitnami's chart mounts the volume with the data. */
const bitnamiVolume = "/bitnami/zookeeper";
/** Confluent's image has its volumes `data` and `log` here. */
const confluentVolumes = "/var/lib/zookeeper";
/** Values that the image itself gives to the variables. */
const ownPaths = { ZOO_CONF_DIR: "/conf", ZOO_DATA_DIR: "/data", ZOO_DATA_LOG_DIR: "/datalog" } as const;

/**
 * Finds the directories of a container. If the volume of Bitnami's or Confluent's image is mounted, they are
 * those of that image, since data elsewhere would be lost with the container.
 *
 * @param exists Whether a path is there.
 */
export function imagePaths(variables: Variables, exists: (path: string) => boolean): ImagePaths {
  const other = otherImage(variables, exists);
  const pathOf = (name: keyof typeof ownPaths, otherwise: string | undefined) => {
    const value = variables.get(name);
    return other !== undefined && value === ownPaths[name] ? otherwise : value ?? otherwise;
  };
  return {
    confDir: pathOf("ZOO_CONF_DIR", other?.confDir) ?? variables.get("ZOOCFGDIR") ?? ownPaths.ZOO_CONF_DIR,
    dataDir: pathOf("ZOO_DATA_DIR", other?.dataDir) ?? ownPaths.ZOO_DATA_DIR,
    dataLogDir: pathOf("ZOO_DATA_LOG_DIR", other?.dataLogDir),
  };
}

function otherImage(
  variables: Variables,
  exists: (path: string) => boolean,
): Partial<ImagePaths> | undefined {
  if (exists(bitnamiVolume)) {
    return { confDir: "/opt/bitnami/zookeeper/conf", dataDir: `${bitnamiVolume}/data` };
  }
  // Confluent's image does not start without one of these. An empty one counts, too: otherwise the server
  // would start without the data in that image's volume.
  const isConfluent = variables.has("ZOOKEEPER_CLIENT_PORT") || variables.has("ZOOKEEPER_SECURE_CLIENT_PORT");
  if (!isConfluent || !exists(confluentVolumes) || exists(`${ownPaths.ZOO_DATA_DIR}/version-2`)) {
    return undefined;
  }
  const log = `${confluentVolumes}/log`;
  return { dataDir: `${confluentVolumes}/data`, dataLogDir: exists(log) ? log : undefined };
}

/**
 * @returns True if a container's command means its server: none, `zkServer.sh start-foreground`, or the
 *   script of another image.
 */
export function isServerCommand([program = "", action]: readonly string[]): boolean {
  const name = basename(program);
  return name === "" || name === "run.sh" || program === "/etc/confluent/docker/run" ||
    (name === "zkServer.sh" && action === "start-foreground");
}
