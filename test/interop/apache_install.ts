/**
 * Where the jars of a real Apache ZooKeeper come from.
 *
 * - `3.8`: the Debian packages `zookeeper` and `libzookeeper-java`, installed with apt-get when they are
 *   missing and we are root.
 * - All others: Maven Central, with the runtime dependencies that ZooKeeper's own distribution ships
 *   although its pom calls them "provided" or optional. Kept in `.cache/apache/<release>/lib`, which git
 *   ignores. 3.10 needs Java 17.
 */
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { ensureCached, ensureDebianPackages, requireProgram, runMaven } from "./install.ts";

/** The versions of Apache ZooKeeper that the suites run against, oldest first. */
export const apacheVersions = ["3.8", "3.9", "3.10"] as const;

/** Older versions, oldest first. Only the tests that name them use them. */
export const oldApacheVersions = ["3.4.6", "3.4", "3.5", "3.6", "3.7"] as const;

export const allApacheVersions = [...oldApacheVersions, ...apacheVersions] as const;

export type ApacheVersion = typeof allApacheVersions[number];

/** The release that each version from Maven Central stands for. */
export const apacheReleases = {
  "3.4.6": "3.4.6",
  "3.4": "3.4.14",
  "3.5": "3.5.7",
  "3.6": "3.6.4",
  "3.7": "3.7.2",
  "3.9": "3.9.7",
  "3.10": "3.10.0",
} as const;

/** Flags of a JVM that lives for seconds: optimizing and verifying its classes would only cost CPU time. */
export const quickJvmFlags: readonly string[] = [
  "-XX:TieredStopAtLevel=1",
  "-XX:+UseSerialGC",
  "-XX:-UsePerfData",
  "-XX:+UnlockDiagnosticVMOptions",
  "-XX:-BytecodeVerificationRemote",
];

/** What a JVM needs to run Apache's server or client. */
export interface ApacheInstall {
  version: ApacheVersion;
  /** Value for `-cp`; holds server, client, zkCli and an slf4j backend that prints on stderr. */
  classpath: string;
}

const debianJars = "/usr/share/java";
const debianNeeded = ["zookeeper.jar", "slf4j-api.jar", "slf4j-simple.jar"];

/** What the manifest of Debian's zookeeper.jar leaves out, and clients with TLS need. */
const nettyForTls = ["netty-codec", "netty-resolver", "netty-transport-native-unix-common"];

/** Dependencies that are "provided" or optional in the poms, at the versions that the poms name. */
const sharedDependencies = [
  "io.dropwizard.metrics:metrics-core:4.1.12.1",
  "org.xerial.snappy:snappy-java:1.1.10.5",
  "com.fasterxml.jackson.core:jackson-databind:2.22.3",
  "commons-cli:commons-cli:1.5.0",
  "org.jline:jline:3.30.14",
  "org.slf4j:slf4j-simple:2.0.13",
];

/** Before 3.8 the poms name an slf4j that does not find the backend above. */
const oldDependencies = ["org.slf4j:slf4j-api:2.0.13"];

const dependenciesByVersion: Partial<Record<ApacheVersion, string[]>> = {
  "3.9": [
    "org.eclipse.jetty:jetty-server:9.4.58.v20250814",
    "org.eclipse.jetty:jetty-servlet:9.4.58.v20250814",
    "org.eclipse.jetty:jetty-client:9.4.58.v20250814",
  ],
  "3.10": [
    "org.eclipse.jetty:jetty-server:12.1.12",
    "org.eclipse.jetty.ee10:jetty-ee10-servlet:12.1.12",
    "org.eclipse.jetty:jetty-client:12.1.12",
    "io.netty:netty-handler:4.1.138.Final",
    "io.netty:netty-transport-native-epoll:4.1.138.Final",
  ],
};

/**
 * Finds Apache ZooKeeper `version`, installing it when it is missing.
 *
 * @throws {Error} When Java, apt-get or Maven are missing or fail; the message says what to install by hand.
 */
export function ensureApache(version: ApacheVersion): ApacheInstall {
  requireProgram("java");
  return { version, classpath: version === "3.8" ? ensureDebian() : ensureMaven(version) };
}

function ensureDebian(): string {
  ensureDebianPackages(
    ["zookeeper", "libzookeeper-java", "libslf4j-java"],
    () => debianNeeded.every((jar) => existsSync(join(debianJars, jar))),
  );
  const names = ["zookeeper", "slf4j-simple", ...nettyForTls];
  return names.map((name) => join(debianJars, `${name}.jar`)).join(delimiter);
}

function ensureMaven(version: keyof typeof apacheReleases): string {
  const release = apacheReleases[version];
  return mavenJars(join("apache", release), [
    `org.apache.zookeeper:zookeeper:${release}`,
    ...sharedDependencies,
    ...dependenciesByVersion[version] ?? oldDependencies,
  ]);
}

/**
 * Fetches artifacts from Maven Central with all that they need at run time, once.
 *
 * @param name Folder below .cache/.
 * @param coordinates Each `group:artifact:version`.
 * @returns Their class path.
 */
export function mavenJars(name: string, coordinates: string[]): string {
  const lib = ensureCached(join(name, "lib"), (directory) => {
    const pom = join(directory, "pom.xml");
    writeFileSync(pom, pomOf(coordinates));
    runMaven(
      "-f",
      pom,
      "dependency:copy-dependencies",
      "-DincludeScope=runtime",
      `-DoutputDirectory=${directory}`,
    );
  });
  const jars = readdirSync(lib).filter((file) => file.endsWith(".jar")).sort();
  return jars.map((jar) => join(lib, jar)).join(delimiter);
}

function pomOf(coordinates: string[]): string {
  const dependencies = coordinates.map((coordinate) => {
    const [group, artifact, version] = coordinate.split(":");
    return `    <dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId>` +
      `<version>${version}</version></dependency>`;
  });
  return [
    `<project xmlns="http://maven.apache.org/POM/4.0.0">`,
    `  <modelVersion>4.0.0</modelVersion>`,
    `  <groupId>zoon.test</groupId><artifactId>apache-oracle</artifactId><version>1</version>`,
    `  <dependencies>`,
    ...dependencies,
    `  </dependencies>`,
    `</project>`,
    ``,
  ].join("\n");
}
