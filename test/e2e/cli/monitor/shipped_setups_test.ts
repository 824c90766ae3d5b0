/** Our own checks accept the set-ups that we ship or advise, each on three machines. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Finding } from "../../../../cli/lib/status/finding.ts";
import { canMakeMachines, makeMachines } from "../../../kit/processes/machines.ts";
import { type Finished, runProcess, startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

type Variables = Readonly<Record<string, string>>;
type Run = (...words: string[]) => Promise<Finished>;

/** Starts a container's server on each machine. @returns For each, a function that runs `zoon` beside it. */
async function startContainers(
  hosts: readonly string[],
  variablesOf: (at: number) => Variables,
): Promise<Run[]> {
  const runs = (await makeMachines(hosts)).map((machine, at): Run => {
    const home = makeTempDir();
    const env = { ZOO_CONF_DIR: home, ZOO_DATA_DIR: home, ZOO_DATA_LOG_DIR: home, ...variablesOf(at) };
    startProcess([...machine, zoonBinary, "container"], { env, output: "files" });
    return (...words) =>
      runProcess(
        [...machine, zoonBinary, ...words.map((word) => word.replace("ZOO.CFG", `${home}/zoo.cfg`))],
        { env },
      );
  });
  for (const run of runs) {
    await until("a ready server", async () => (await run("health", "--ready")).code === 0);
  }
  return runs;
}

/** @returns The errors, and the warnings about access. Other warnings depend on the machine of the test. */
async function askDoctor(run: Run, ...words: string[]): Promise<string[]> {
  const { out } = await run("doctor", "--json", "--timeout", "60s", ...words);
  return (JSON.parse(out).findings as Finding[])
    .filter(({ severity, seen }) => severity === "error" || /TLS|certificate|login/.test(seen))
    .map(({ seen }) => seen);
}

/** @returns The variables with a fixed value of the StatefulSet in a manifest. */
function readPodVariables(file: string): Variables {
  const documents = Bun.YAML.parse(
    readFileSync(join(import.meta.dir, "../../../../packaging", file), "utf8"),
  );
  const { spec } = [documents].flat().at(-1) as {
    spec: { template: { spec: { containers: { env: { name: string; value?: string }[] }[] } } };
  };
  const { env } = spec.template.spec.containers[0];
  return Object.fromEntries(env.flatMap(({ name, value }) => value === undefined ? [] : [[name, value]]));
}

test.skipIf(!canMakeMachines)(
  "no port of kubernetes-tls is open to other pods without a certificate",
  async () => {
    const hosts = [0, 1, 2].map((id) => `zookeeper-${id}.zookeeper-servers`);
    const certs = makeTempDir();
    await runZoon(["certificates", certs, ["zookeeper", ...hosts].join()], { mustSucceed: true });
    const variables = {
      ...readPodVariables("kubernetes/zookeeper.yaml"),
      ...readPodVariables("kubernetes-tls/stateful_set.yaml"),
    };
    const [run] = await startContainers(hosts, (at) => ({
      ...variables,
      ZOO_CFG_EXTRA: variables.ZOO_CFG_EXTRA.replaceAll("=/tls/", `=${certs}/`),
      ZOO_MY_ID: `${at}`,
    }));
    const flags = ["--ca", join(certs, "ca.pem"), "--cert", join(certs, "client.pem")];
    expect(await askDoctor(run, "ZOO.CFG")).toEqual([]);
    expect(await askDoctor(run)).toEqual([]);
    const { out } = await run("doctor", "--timeout", "60s");
    expect(out).toContain("note  ensemble: could ask only 1 of the 3 members");
    expect(out).not.toContain("Nothing found");
    expect((await run("doctor", "--timeout", "60s", ...flags)).out).not.toContain("could ask only");
    expect(await askDoctor(run, ...flags, "-s", hosts.map((host) => `${host}:2281`).join())).toEqual([]);
    expect(await run("upgrade-check", "ZOO.CFG")).toMatchObject({ code: 0 });
  },
);

const hosts = ["zk1", "zk2", "zk3"];

function listServers(own: number, wildcard: string, suffix = ""): string {
  return hosts.map((host, at) => `server.${at + 1}=${at === own ? wildcard : host}:2888:3888${suffix}`).join(
    " ",
  );
}

test.skipIf(!canMakeMachines).each(["0.0.0.0", "[::]"])(
  "each server may list itself as %s",
  async (wildcard) => {
    const [run] = await startContainers(hosts, (at) => ({
      ZOO_MY_ID: `${at + 1}`,
      ZOO_SERVERS: listServers(at, wildcard, ";2181"),
      ZOO_ADMINSERVER_ENABLED: "false",
    }));
    expect(await askDoctor(run, "ZOO.CFG", "-s", hosts.join())).toEqual([]);
    for (const target of ["ZOO.CFG", hosts.join()]) {
      expect(await run("upgrade-check", target)).toMatchObject({ code: 0 });
    }
  },
);

test.skipIf(!canMakeMachines)("with only TLS ports and 0.0.0.0, the checks need no flags", async () => {
  const certs = makeTempDir();
  await runZoon(["certificates", certs, ...hosts], { mustSucceed: true });
  const [run] = await startContainers(hosts, (at) => ({
    ZOO_MY_ID: `${at + 1}`,
    ZOO_SERVERS: listServers(at, "0.0.0.0"),
    ZOO_ADMINSERVER_ENABLED: "false",
    ZOO_CFG_EXTRA: ["secureClientPort=2281", "sslQuorum=true"].concat(
      ["ssl", "ssl.quorum"].flatMap((prefix) => [
        `${prefix}.keyStore.location=${certs}/${hosts[at]}.pem`,
        `${prefix}.trustStore.location=${certs}/ca.pem`,
      ]),
    ).join(" "),
  }));
  expect(await askDoctor(run)).toEqual([]);
  expect(await askDoctor(run, "ZOO.CFG")).toEqual([]);
  expect(await run("status")).toMatchObject({ code: 0 });
  // The port without TLS, which the image has by default, is closed.
  expect((await run("health", "-s", "2181")).err).toContain("nothing listens there");
});
