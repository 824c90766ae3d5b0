/**
 * The container image, built as for a release and started as the guide says. `IMAGE_FILE` names a file of a
 * release to test instead.
 */
import {
  chmodSync,
  chownSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterEach, beforeAll, beforeEach, describe, expect, test } from "bun:test";
import manifest from "../../package.json";
import { buildDebianPackage } from "../../packaging/debian/build.ts";
import { root } from "../../packaging/repository.ts";
import { type RunningProcess, runProcess } from "../kit/processes/process.ts";
import { makeTempDir, makeTempPath } from "../kit/processes/temporary.ts";
import { zoonBinary } from "../kit/processes/zoon.ts";
import { platformVariable } from "../kit/runner/run_variables.ts";
import { Container, type ContainerOptions, type Image, loadImage, startNetwork } from "./containers.ts";

const architecture = (process.env[platformVariable] ?? process.arch).includes("arm64") ? "arm64" : "amd64";
const bitnamiConf = "/opt/bitnami/zookeeper/conf";
let image: Image;
let network: RunningProcess;

/** As `docker run`, to the command's end. */
function run(options: ContainerOptions) {
  return new Container(image, network, options).process.ended;
}

/** As `docker run -d`. Waits for the line that the guide names for Testcontainers. */
async function serve(options: ContainerOptions = {}): Promise<Container> {
  const container = new Container(image, network, options);
  await container.process.line(/^ready /);
  return container;
}

/** @returns What a script prints in a container. It must succeed. */
async function outputOf(container: Container, script: string): Promise<string> {
  const { code, out, err } = await container.exec(script);
  expect(code, `${script}\n${out}${err}`).toBe(0);
  return out.trim();
}

/** Repeats a probe until it succeeds, as an engine does: a probe has a time limit of its own. */
async function awaitProbe(container: Container, script: string): Promise<void> {
  await container.process.until(
    `success of ${script}`,
    async () => (await container.exec(script)).code === 0,
  );
}

/** @returns A new directory that all users may read, with these files. */
function makeVolume(files: Record<string, string> = {}): string {
  const directory = makeTempDir();
  chmodSync(directory, 0o755);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  return directory;
}

/** @returns The flag `-v` that mounts a new file. */
function mountFile(target: string, text: string): string {
  return `${makeVolume({ file: text })}/file:${target}:ro`;
}

/** Expects that a znode from one container is still there in the next. @returns The second's stderr. */
async function expectDataKept(first: ContainerOptions, second = first): Promise<string> {
  await using writer = await serve(first);
  await outputOf(writer, "zoon shell create /kept yes");
  await writer.process.kill();
  await using reader = await serve(second);
  expect(await outputOf(reader, "zoon shell get /kept")).toBe("yes");
  return reader.process.err;
}

describe.skipIf(process.platform !== "linux" || process.getuid?.() !== 0)("the image", () => {
  beforeAll(async () => {
    const file = process.env.IMAGE_FILE ?? makeTempPath("image.tar");
    if (process.env.IMAGE_FILE === undefined) {
      const script = join(root, "packaging/container/build.sh");
      await runProcess(["bash", script, architecture, zoonBinary, file], { mustSucceed: true });
    }
    image = await loadImage(file, `zoon:${manifest.version}`);
  });
  beforeEach(async () => void (network = await startNetwork()));
  afterEach(() => network.kill());

  test("serves as its own user, answers the usual probes and another container's client, and stops", async () => {
    await using server = await serve({ name: "zk1" });
    const probes = [
      image.settings.Healthcheck.Test.slice(1).join(" "),
      "zoon health --ready",
      "nc -z localhost 2181 || exit 1",
      "echo ruok | timeout 60 nc -w 60 localhost 2181 | grep imok",
      "bash -c 'exec 3<>/dev/tcp/localhost/2181; echo srvr >&3; grep Mode <&3'",
      "zkServer.sh status | grep standalone",
      "zookeeper-ready 2181",
      "/opt/bitnami/scripts/zookeeper/healthcheck.sh",
      "curl -sf http://localhost:8080/commands/ruok | grep error | grep null",
      "wget -qO- http://localhost:8080/commands/ruok | grep ruok",
      "ps -o user:20= -p 1 | grep -x zookeeper",
      "grep -q JavaScriptCore /usr/share/doc/zoon/NOTICES.txt",
    ];
    for (const probe of probes) await awaitProbe(server, probe);
    const client = await run({ command: ["zkCli.sh", "-server", "zk1"], input: "ls /\n" });
    expect(client).toMatchObject({ code: 0, out: expect.stringContaining("[zookeeper]") });
    expect((await server.stop()).code).toBe(0);
  });

  test("takes the Debian package, whose server serves as the user and with the zoo.cfg of its service", async () => {
    const file = await buildDebianPackage(architecture, zoonBinary, makeTempDir());
    const server = "/usr/bin/zoon server /etc/zookeeper/conf/zoo.cfg";
    await using container = await serve({
      volumes: [`${file}:/zoon.deb:ro`],
      entrypoint: ["sh", "-c", `dpkg -i /zoon.deb && exec runuser -u zookeeper -- ${server}`],
    });
    expect(container.process.out).toContain(":2181 data /var/lib/zoon ");
    await awaitProbe(container, "/usr/lib/zoon/bin/zkCli.sh -server localhost ls /");
  });

  test("runs the three servers of compose.yaml", async () => {
    type Service = { environment: Record<string, string>; healthcheck: { test: string[] } };
    const text = readFileSync(join(root, "packaging/container/compose.yaml"), "utf8");
    const { services } = Bun.YAML.parse(text) as { services: Record<string, Service> };
    await using servers = new AsyncDisposableStack();
    await Promise.all((["zk1", "zk2", "zk3"] as const).map(async (name) => {
      const { environment, healthcheck } = services[name];
      const server = servers.use(await serve({ name, env: environment }));
      expect(server.process.out).toMatch(/^ready (leader|follower) /);
      await awaitProbe(server, healthcheck.test.slice(1).join(" "));
    }));
  });

  test("forms an ensemble from a zoo.cfg where Bitnami has it", async () => {
    const members = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888\n`).join("");
    const zooCfg = `dataDir=/bitnami/zookeeper/data\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n${members}`;
    const volumes = [mountFile(`${bitnamiConf}/zoo.cfg`, zooCfg)];
    await using servers = new AsyncDisposableStack();
    await Promise.all((["zk1", "zk2", "zk3"] as const).map(async (name) => {
      const server = servers.use(await serve({ name, volumes, env: { ZOO_SERVER_ID: name.slice(2) } }));
      expect(server.process.out).toMatch(/^ready (leader|follower) /);
      expect(await outputOf(server, "ls -A /conf /data")).toBe("/conf:\n\n/data:");
    }));
  });

  const ownConfig = "dataDir=/own\nclientPort=2999\n";
  test.each<[string, ContainerOptions]>([
    ["/conf/zoo.cfg", {}],
    ["/conf/zoo.cfg", { volumes: [`${makeVolume()}:/bitnami/zookeeper`] }],
    ["/conf/other.cfg", { env: { ZOOCFG: "other.cfg" } }],
    ["/conf/other.cfg", { volumes: [mountFile("/conf/zookeeper-env.sh", "ZOOCFG=other.cfg\n")] }],
    ["/x/zoo.cfg", { env: { ZOOCFGDIR: "/x" } }],
    ["/x/zoo.cfg", { command: ["zkServer.sh", "start-foreground", "/x/zoo.cfg"] }],
    ["/x/zoo.cfg", { command: ["zkServer.sh", "--config", "/x", "start-foreground"] }],
    ["/x/zoo.cfg", { command: ["zoon", "server", "/x/zoo.cfg"] }],
    [`${bitnamiConf}/zoo.cfg`, { command: ["sh", "-c", "exec zkServer.sh start-foreground"] }],
    ["/etc/zookeeper/conf/zoo.cfg", { command: ["sh", "-c", "exec zkServer.sh start-foreground"] }],
  ])("uses a supplied %s, and writes no other (case %#)", async (path, options) => {
    await using server = await serve({
      ...options,
      volumes: [...options.volumes ?? [], mountFile(path, ownConfig)],
    });
    expect(server.process.out).toContain(":2999 data /own ");
    expect(await outputOf(server, `grep -rl dataDir= /conf /opt /x /etc/zookeeper; true`)).toBe(path);
  });

  test("does not start if a named zoo.cfg is missing", async () => {
    expect(await run({ env: { ZOOCFG: "other.cfg" } }))
      .toMatchObject({ code: 2, err: expect.stringContaining("/conf/other.cfg") });
  });

  test.each(["/bitnami", "/bitnami/zookeeper"])("keeps the data in a new volume at %s", async (path) => {
    await expectDataKept({ volumes: [`${makeVolume()}:${path}`] });
  });

  test("keeps using a database in /data beside a volume at /bitnami", async () => {
    const volumes = [`${makeVolume()}:/data`, `${makeVolume()}:/datalog`];
    const bitnami = makeVolume();
    const err = await expectDataKept({ volumes }, { volumes: [...volumes, `${bitnami}:/bitnami`] });
    expect(err).toContain("the data is in /data, not in /bitnami/zookeeper/data");
    expect(readdirSync(bitnami)).toEqual([]);
  });

  test("runs as Bitnami's chart starts it: user 1001, a read-only root, and its own script", async () => {
    const [data, conf] = [makeVolume(), makeVolume()];
    for (const volume of [data, conf]) chownSync(volume, 1001, 1001);
    await using server = await serve({
      user: "1001:1001",
      isReadOnly: true,
      volumes: [`${data}:/bitnami/zookeeper`, `${conf}:${bitnamiConf}`],
      env: { ZOO_PORT_NUMBER: "2999", ZOO_DATA_LOG_DIR: "" },
      entrypoint: ["bash", "-c", "export ZOO_SERVER_ID=1; exec /entrypoint.sh /run.sh"],
    });
    await awaitProbe(server, "/opt/bitnami/scripts/zookeeper/healthcheck.sh && zkServer.sh status");
    expect(existsSync(join(data, "data/version-2"))).toBe(true);
  });

  test("runs as Confluent's chart starts it: user 1000, and a shell that calls its script", async () => {
    const [data, log] = [makeVolume(), makeVolume()];
    for (const volume of [data, log]) chownSync(volume, 1000, 1000);
    await using server = await serve({
      user: "1000:1000",
      volumes: [`${data}:/var/lib/zookeeper/data`, `${log}:/var/lib/zookeeper/log`],
      env: { ZOOKEEPER_CLIENT_PORT: "2999" },
      entrypoint: ["bash", "-c", "ZOOKEEPER_SERVER_ID=1 /etc/confluent/docker/run"],
    });
    expect(server.process.out).toContain(":2999 data /var/lib/zookeeper/data ");
  });

  test("is checked every 5 s, and has no start period that a user's check would inherit", () => {
    expect(image.settings.Healthcheck).toEqual({
      Test: ["CMD", "zoon", "health"],
      Interval: 5e9,
      Retries: 18,
    });
  });

  test("with a volume only at /data, the txn log is there too, and stays there", async () => {
    const volumes = [`${makeVolume()}:/data`];
    await expectDataKept({ volumes });
    const log = makeVolume();
    await using third = await serve({ volumes: [...volumes, `${log}:/datalog`] });
    expect(await outputOf(third, "zoon shell get /kept")).toBe("yes");
    expect(readdirSync(log)).toEqual([]);
  });

  test("a first start with a dataLogDir outside of the volume is refused, and each remedy works", async () => {
    const lines = "dataDir=/data\nclientPort=2181\n";
    const mountVolumes = (
      zooCfg: string,
    ) => [`${makeVolume({ "zoo.cfg": zooCfg })}:/conf`, `${makeVolume()}:/data`];
    const volumes = mountVolumes(`${lines}dataLogDir=/datalog\n`);
    expect(await run({ volumes })).toMatchObject({
      code: 2,
      err: expect.stringContaining("Mount a volume at /datalog too, or remove dataLogDir from /conf/zoo.cfg"),
    });
    await expectDataKept({ volumes: [...volumes, `${makeVolume()}:/datalog`] });
    await expectDataKept({ volumes: mountVolumes(lines) });
    const { err } = await run({
      volumes: [`${makeVolume()}:/data`],
      env: { ZOO_DATA_LOG_DIR: "/logs/txns" },
    });
    expect(err).toContain("Mount a volume at /logs/txns too, or set ZOO_DATA_LOG_DIR=/data");
  });

  test("logs in an unnamed volume stay in use if the next container gets that volume", async () => {
    const [data, log] = [makeVolume(), makeVolume()];
    await using first = await serve({ volumes: [`${data}:/data`, `${log}:/datalog`] });
    await outputOf(first, "zoon shell create /kept yes");
    await first.stop();
    const unnamed = join(makeVolume(), "a".repeat(64));
    renameSync(log, unnamed);
    await using second = await serve({ volumes: [`${data}:/data`, `${unnamed}:/datalog`] });
    expect(await outputOf(second, "zoon shell get /kept")).toBe("yes");
  });

  test("runs as any user in the group root", async () => {
    await using server = await serve({ user: "4321:0" });
    await awaitProbe(server, "zoon health --ready");
  });

  test("writes zoo.cfg and myid before a shell that starts the server", async () => {
    const script = "echo snapCount=777 >> /conf/zoo.cfg; exec zkServer.sh start-foreground";
    await using server = await serve({ env: { ZOO_MY_ID: "4" }, command: ["sh", "-c", script] });
    expect(await outputOf(server, "cat /data/myid; tail -n 1 /conf/zoo.cfg")).toBe("4\nsnapCount=777");
  });

  test("takes the variables of a script that calls the entry point again", async () => {
    const script =
      "#!/bin/sh\nexport ZOO_MY_ID=4 ZOO_TICK_TIME=777\nexec /docker-entrypoint.sh zkServer.sh start-foreground";
    const scripts = makeVolume({ "run.sh": script });
    chmodSync(join(scripts, "run.sh"), 0o755);
    await using server = await serve({ volumes: [`${scripts}:/scripts`], command: ["/scripts/run.sh"] });
    expect(await outputOf(server, "cat /data/myid; grep tickTime /conf/zoo.cfg")).toBe("4\ntickTime=777");
  });

  test.each<[string, ContainerOptions, string]>([
    ["a read-only root", { isReadOnly: true }, "cannot write /conf/zoo.cfg: the file system is read-only"],
    ["another user", { user: "4321:4321" }, "cannot write /conf/zoo.cfg: user 4321 cannot write there"],
    ["an invalid variable", { env: { ZOO_MY_ID: "x" } }, "ZOO_MY_ID"],
  ])("with %s runs other commands, and says why no server starts", async (_, options, reason) => {
    expect(await run({ ...options, command: ["zoon", "--version"] })).toMatchObject({ code: 0, err: "" });
    const err = expect.stringContaining(reason);
    expect(await run({ ...options, command: ["sh", "-c", "exit 7"] })).toMatchObject({ code: 7, err });
    expect(await run(options)).toMatchObject({ out: "", err });
  });

  test("runs with a read-only root and a volume at /conf", async () => {
    await using server = await serve({ isReadOnly: true, volumes: [`${makeVolume()}:/conf`] });
    await awaitProbe(server, "zoon health --ready");
  });

  test("leaves no myid after a client's command", async () => {
    const data = makeVolume();
    await run({ volumes: [`${data}:/data`], command: ["zoon", "--version"] });
    expect(readdirSync(data)).toEqual([]);
  });
});
