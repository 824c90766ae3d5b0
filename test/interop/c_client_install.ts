/** Builds Apache's C client with OpenSSL from Debian's source package. Debian's binary has no TLS. */
import { cpSync, existsSync, globSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcessSync } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { ensureApache } from "./apache_install.ts";
import { ensureCached, ensureDebianPackages, fetchAptLists, requireProgram, runApt } from "./install.ts";

/** What `configure` would find on Linux. */
const features = ["ARPA_INET_H", "NETDB_H", "NETINET_IN_H", "POLL", "SYS_SOCKET_H", "SYS_TIME_H", "UNISTD_H"];

/** @returns The arguments with which `cc` compiles the multi-threaded client into a program. */
export function ensureCClient(): string[] {
  requireProgram("cc");
  ensureDebianPackages(["libssl-dev"], () => existsSync("/usr/include/openssl/ssl.h"));
  const home = ensureCached("c-client-sources", fetchSources);
  const sources = globSync(["*.c", "hashtable/*.c"], { cwd: home })
    .filter((name) => !/^(cli|load_gen|st_adaptor|winport|zk_sasl)\.c$/.test(name));
  // OpenSSL 3 no longer has FIPS_mode().
  const defines = ["-DTHREADED", "-DHAVE_OPENSSL_H", "-DFIPS_mode()=0", "-D_GNU_SOURCE"];
  return [
    ...defines,
    "-I",
    home,
    ...sources.map((name) => join(home, name)),
    "-lssl",
    "-lcrypto",
    "-lm",
    "-pthread",
  ];
}

function fetchSources(directory: string): void {
  const cwd = makeTempDir();
  runApt([...fetchAptLists("deb-src", "bookworm"), "source", "--download-only", "zookeeper"], cwd);
  const [archive] = globSync("*.orig.tar.gz", { cwd });
  runProcessSync(["tar", "-xf", archive, "--strip-components=1"], { cwd, mustSucceed: true });
  const records = "zookeeper-jute/src/main/resources/zookeeper.jute";
  const compiler = ["java", "-cp", ensureApache("3.8").classpath, "org.apache.jute.compiler.generated.Rcc"];
  runProcessSync([...compiler, "-l", "c", records], { cwd, mustSucceed: true });
  for (const name of ["zookeeper.jute.c", "zookeeper.jute.h"]) cpSync(join(cwd, name), join(directory, name));
  for (const part of ["src", "include"]) {
    cpSync(join(cwd, "zookeeper-client/zookeeper-client-c", part), directory, { recursive: true });
  }
  const lines = [...features.map((name) => `HAVE_${name} 1`), 'PACKAGE_STRING "C client"'];
  writeFileSync(join(directory, "config.h"), lines.map((line) => `#define ${line}\n`).join(""));
}
