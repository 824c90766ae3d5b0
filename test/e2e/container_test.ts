/** `zoon container`: what a start with wrong variables leaves for the next one. */
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "bun:test";
import { zoonBinary } from "../kit/zoon.ts";
import { freshPath, readyPattern, runZoon } from "./process.ts";

test("wrong variables leave no files, so that corrected ones have an effect", () => {
  const root = freshPath();
  const start = (variables: Record<string, string>) => {
    const { status, stderr } = spawnSync(zoonBinary, ["container"], {
      encoding: "utf8",
      env: {
        ...process.env,
        ZOO_CONF_DIR: join(root, "conf"),
        ZOO_DATA_DIR: join(root, "data"),
        ZOO_DATA_LOG_DIR: join(root, "datalog"),
        ...variables,
      },
    });
    return { status, stderr, files: ["conf", "data"].flatMap((name) => readdirSync(join(root, name))) };
  };
  expect(start({ ZOO_TICK_TIME: "soon" })).toEqual({
    status: 2,
    stderr: expect.stringContaining("tickTime=soon must be"),
    files: [],
  });
  expect(start({ ZOO_MY_ID: "9", ZOO_SERVERS: "server.1=a:2888:3888;2181 server.2=b:2888:3888;2181" }))
    .toEqual({
      status: 2,
      stderr: expect.stringContaining("my id 9 is not among the servers 1, 2"),
      files: [],
    });
});

test("an id that differs from the volume's myid stops a member of an ensemble", () => {
  const root = freshPath();
  mkdirSync(root);
  writeFileSync(join(root, "myid"), "1\n");
  const { status, stderr } = spawnSync(zoonBinary, ["container"], {
    encoding: "utf8",
    env: {
      ...process.env,
      ZOO_CONF_DIR: root,
      ZOO_DATA_DIR: root,
      ZOO_MY_ID: "2",
      ZOO_SERVERS: "server.1=a:2888:3888;2181 server.2=b:2888:3888;2181 server.3=c:2888:3888;2181",
    },
  });
  expect(stderr).toContain(`ZOO_MY_ID=2, but ${root}/myid says 1`);
  expect(status).toBe(2);
});

const hasImageUser = existsSync("/etc/passwd") && /^zookeeper:/m.test(readFileSync("/etc/passwd", "utf8"));

test.skipIf(process.getuid?.() !== 0).each(hasImageUser ? ["nobody", ""] : ["nobody"])(
  "a volume that belongs to root is given to the image's user, with ZOO_USER=%s",
  async (name) => {
    const root = `${freshPath()}-volumes`;
    mkdirSync(join(root, "data", "version-2"), { recursive: true });
    // The test's own directory is closed to other users.
    chmodSync(dirname(root), 0o755);
    const run = runZoon(["container"], {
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
    expect(readFileSync(`/proc/${run.child.pid}/status`, "utf8")).toContain(
      `Uid:\t${uid}\t${uid}\t${uid}`,
    );
    expect((await run.stop()).code).toBe(0);
  },
);
