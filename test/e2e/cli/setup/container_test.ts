/** `zoon container`: what a start with wrong variables leaves for the next one. */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "bun:test";
import { runProcessSync, startProcess } from "../../../kit/processes/process.ts";
import { readyPattern } from "../../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { zoonBinary } from "../../../kit/processes/zoon.ts";
import { reserve } from "../../../kit/runner/reserve.ts";

reserve("port 2181");

test("wrong variables leave no files, so that corrected ones have an effect", () => {
  const root = makeTempPath();
  const start = (variables: Record<string, string>) => {
    const { code, err } = runProcessSync([zoonBinary, "container"], {
      env: {
        ZOO_CONF_DIR: join(root, "conf"),
        ZOO_DATA_DIR: join(root, "data"),
        ZOO_DATA_LOG_DIR: join(root, "datalog"),
        ...variables,
      },
    });
    return { code, err, files: ["conf", "data"].flatMap((name) => readdirSync(join(root, name))) };
  };
  expect(start({ ZOO_TICK_TIME: "soon" })).toEqual({
    code: 2,
    err: expect.stringContaining("tickTime=soon must be"),
    files: [],
  });
  expect(start({ ZOO_MY_ID: "9", ZOO_SERVERS: "server.1=a:2888:3888;2181 server.2=b:2888:3888;2181" }))
    .toEqual({
      code: 2,
      err: expect.stringContaining("this server's id 9 is not in the server list (1, 2"),
      files: [],
    });
});

test("an id that differs from the volume's myid stops a member of an ensemble", () => {
  const root = makeTempDir();
  writeFileSync(join(root, "myid"), "1\n");
  const { code, err } = runProcessSync([zoonBinary, "container"], {
    env: {
      ZOO_CONF_DIR: root,
      ZOO_DATA_DIR: root,
      ZOO_MY_ID: "2",
      ZOO_SERVERS: "server.1=a:2888:3888;2181 server.2=b:2888:3888;2181 server.3=c:2888:3888;2181",
    },
  });
  expect(err).toContain(`ZOO_MY_ID=2, but ${root}/myid says 1`);
  expect(code).toBe(2);
});

const hasImageUser = existsSync("/etc/passwd") && /^zookeeper:/m.test(readFileSync("/etc/passwd", "utf8"));

test.skipIf(process.getuid?.() !== 0).each(hasImageUser ? ["nobody", ""] : ["nobody"])(
  "a volume that belongs to root is given to the image's user, with ZOO_USER=%s",
  async (name) => {
    const root = `${makeTempPath()}-volumes`;
    mkdirSync(join(root, "data", "version-2"), { recursive: true });
    // The test's own directory is closed to other users.
    chmodSync(dirname(root), 0o755);
    // So is the repository, if it is in a home directory.
    copyFileSync(zoonBinary, join(root, "zoon"));
    const run = startProcess([join(root, "zoon"), "container"], {
      env: {
        ZOO_USER: name,
        ZOO_CONF_DIR: join(root, "conf"),
        ZOO_DATA_DIR: join(root, "data"),
        ZOO_PORT_NUMBER: "0",
        ZOO_CFG_clientPortAddress: "127.0.0.1",
      },
    });
    await run.line(readyPattern);
    const { uid } = statSync(join(root, "data"));
    expect(uid).not.toBe(0);
    expect(statSync(join(root, "data", "version-2")).uid).toBe(uid);
    expect(readFileSync(`/proc/${run.pid}/status`, "utf8")).toContain(
      `Uid:\t${uid}\t${uid}\t${uid}`,
    );
    expect((await run.stop()).code).toBe(0);
  },
);

test("a script that changes zoo.cfg and calls the entry point again keeps the file with the logins", () => {
  const conf = makeTempDir();
  const script = `echo snapCount=777 >> ${conf}/zoo.cfg; exec "$0" container cat ${conf}/zoo_jaas.conf`;
  const logins = { ZOO_ENABLE_AUTH: "yes", ZOO_SERVER_USERS: "ann", ZOO_SERVER_PASSWORDS: "secret" };
  const { out } = runProcessSync([zoonBinary, "container", "sh", "-c", script, zoonBinary], {
    env: { ZOO_CONF_DIR: conf, ZOO_DATA_DIR: makeTempDir(), ...logins },
  });
  expect(out).toContain("user_ann");
});

test("a command that names a missing zoo.cfg is told that it was generated", () => {
  const zooCfg = join(makeTempDir(), "zoo.cfg");
  const { err } = runProcessSync([zoonBinary, "container", zoonBinary, "upgrade-check", zooCfg], {
    env: { ZOO_CONF_DIR: dirname(zooCfg), ZOO_DATA_DIR: makeTempDir() },
  });
  expect(err).toContain(`${zooCfg} did not exist, so it was generated`);
});

test("the health check reads the file that ZOOCFG names", () => {
  const conf = makeTempDir();
  writeFileSync(join(conf, "my.cfg"), `dataDir=${conf}\nclientPort=1\n`);
  const env = { ZOO_CONF_DIR: conf, ZOOCFG: "my.cfg" };
  const { out, err } = runProcessSync([zoonBinary, "health"], { env, cwd: conf });
  expect(out + err).toMatch(/:1\b/);
});

test.each(["PIPE", "XFSZ"])("a container's command does not ignore SIG%s", (signal) => {
  const root = makeTempDir();
  const script = `ulimit -c 0; sh -c 'kill -${signal} $$'; kill -l $?`;
  const { out } = runProcessSync([zoonBinary, "container", "sh", "-c", script], {
    env: { ZOO_CONF_DIR: root, ZOO_DATA_DIR: root, ZOO_DATA_LOG_DIR: root },
  });
  expect(out).toBe(`${signal}\n`);
});

test("with a supplied zoo.cfg, no variable without effect stops the server", async () => {
  const root = makeTempDir();
  writeFileSync(join(root, "zoo.cfg"), `dataDir=${root}\nclientPort=0\nclientPortAddress=127.0.0.1\n`);
  const unused = {
    ZOOKEEPER_SERVERS: "a,b",
    ZOO_ENABLE_AUTH: "maybe",
    ZOO_TICK_TIME_FILE: join(root, "missing"),
    ZOO_DATA_DIR: '"/quoted"',
  };
  const start = (id: string) =>
    startProcess([zoonBinary, "container"], {
      env: { ZOO_CONF_DIR: root, ZOO_USER: "root", ZOO_MY_ID: id, ...unused },
    });
  // The id has an effect until there is a myid.
  expect(await start("zk-2").ended).toMatchObject({ code: 2, err: expect.stringContaining("ZOO_MY_ID") });
  for (const id of ["2", "zk-2"]) {
    const run = start(id);
    await run.line(readyPattern);
    expect((await run.stop()).code).toBe(0);
    expect(readFileSync(join(root, "myid"), "utf8")).toBe("2\n");
  }
});

test("a file with logins is not replaced, and the printed zoo.cfg uses it", async () => {
  const root = makeTempDir();
  const jaas = "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob=own; };\n";
  writeFileSync(join(root, "zoo_jaas.conf"), jaas);
  const env = {
    ZOO_CONF_DIR: root,
    ZOO_DATA_DIR: root,
    ZOO_PORT_NUMBER: "0",
    ZOO_CFG_clientPortAddress: "127.0.0.1",
    ZOO_ADMINSERVER_ENABLED: "no",
    ZOO_ENABLE_AUTH: "yes",
    ZOO_SERVER_USERS: "ann",
    ZOO_SERVER_PASSWORDS: "secret",
  };
  expect(runProcessSync([zoonBinary, "container"], { env })).toMatchObject({
    code: 1,
    err: expect.stringMatching(/zoo_jaas.conf: it exists.* remove it.*"zoon container --print"/),
  });
  writeFileSync(join(root, "zoo.cfg"), runProcessSync([zoonBinary, "container", "--print"], { env }).out);
  const run = startProcess([zoonBinary, "container"], { env });
  await run.line(readyPattern);
  expect((await run.stop()).code).toBe(0);
  expect(readFileSync(join(root, "zoo_jaas.conf"), "utf8")).toBe(jaas);
});

test.each(["zoo.cfg", "myid"])("a %s that is a link to nothing is named with its target", (name) => {
  const root = makeTempDir();
  symlinkSync("/not/mounted", join(root, name));
  expect(runProcessSync([zoonBinary, "container"], { env: { ZOO_CONF_DIR: root, ZOO_DATA_DIR: root } }))
    .toMatchObject({
      code: 1,
      err: expect.stringContaining(`${name}: it is a link to /not/mounted, which does not exist`),
    });
});
