/**
 * Runs an image as `docker run` does, without a container engine. buildah loads the image. Each container has
 * namespaces of its own and a new overlay on the image's files, and its command is process 1. Needs root.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { type Finished, type RunningProcess, runProcess, startProcess } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";

const imageSettings = z.object({
  Env: z.array(z.string()),
  Entrypoint: z.array(z.string()),
  Volumes: z.record(z.string(), z.unknown()),
  Healthcheck: z.object({
    Test: z.array(z.string()),
    Interval: z.number().optional(),
    Retries: z.number().optional(),
    StartPeriod: z.number().optional(),
  }),
});

export interface Image {
  readonly settings: z.infer<typeof imageSettings>;
  /** The directory with the image's files. */
  readonly files: string;
}

/** The flags of `docker run`. */
export interface ContainerOptions {
  /** Other containers reach this one by that name. */
  readonly name?: typeof names[number];
  readonly env?: Readonly<Record<string, string>>;
  /** Each is `SOURCE:TARGET` or `SOURCE:TARGET:ro`. */
  readonly volumes?: readonly string[];
  /** `UID:GID`. */
  readonly user?: string;
  readonly isReadOnly?: boolean;
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly input?: string;
}

const names = ["zk1", "zk2", "zk3"] as const;
const hosts = "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n" +
  names.map((name, index) => `10.0.0.${index + 1} ${name}\n`).join("");

/** @param file What `docker load` reads. */
export async function loadImage(file: string, tag: string): Promise<Image> {
  const storage = makeTempDir();
  const buildah = async (...words: string[]) => {
    const flags = ["--storage-driver", "vfs", "--root", `${storage}/root`, "--runroot", `${storage}/run`];
    return (await runProcess(["buildah", ...flags, ...words], { mustSucceed: true })).out.trim();
  };
  const container = await buildah("from", "--quiet", `docker-archive:${file}:${tag}`);
  const settings = imageSettings.parse(JSON.parse(await buildah("inspect", container)).Docker.config);
  return { settings, files: await buildah("mount", container) };
}

/** Starts a process whose network namespace has the bridge that joins containers. */
export async function startNetwork(): Promise<RunningProcess> {
  const script =
    "ip link add name hub type bridge && ip link set dev hub up && echo up && exec sleep infinity";
  const holder = startProcess(["unshare", "--net", "sh", "-c", script]);
  await holder.printed("up");
  return holder;
}

/** Runs in the new namespaces. Arguments: the volumes ("new" for an unnamed one), "--", and the command. */
const setUp = `
read -r pid _ < /proc/self/stat && echo $pid > pid
ip link set dev lo up
ip link add name eth0 address $mac type veth peer name veth$pid netns $network
nsenter --net=$network ip link set dev veth$pid master hub up
ip address add $address/16 dev eth0 && ip link set dev eth0 up

mkdir layer root && mount -t tmpfs tmpfs layer && mkdir layer/upper layer/work
# In a user namespace an overlay may not set its usual attributes, and then cannot rename a directory.
grep -q 4294967295 /proc/self/uid_map && attributes= || attributes=,userxattr
mount -t overlay -o lowerdir=$files,upperdir=layer/upper,workdir=layer/work$attributes overlay root
cp hosts root/etc/hosts
mount -t proc proc root/proc
mount --rbind /dev root/dev
while [ "$1" != -- ]; do
  IFS=: read -r source target mode <<< "$1" && shift
  if [ "$source" = new ]; then
    source=layer/volumes/$(printf %064x $#) && mkdir -p $source && cp -aT "root$target" $source
  fi
  if [ -d "$source" ]; then mkdir -p "root$target"; else install -D /dev/null "root$target"; fi
  mount --bind -o "\${mode:-rw}" "$source" "root$target"
done
shift
mount -o remount,bind,$rootMode root
exec chroot --userspec=$user --groups= root env -i "$@"`;

let containers = 0;

export class Container implements AsyncDisposable {
  readonly process: RunningProcess;
  readonly #directory = makeTempDir();
  readonly #user: string;
  readonly #variables: readonly string[];

  constructor({ settings, files }: Image, network: RunningProcess, options: ContainerOptions = {}) {
    const { name, env = {}, volumes = [], entrypoint = settings.Entrypoint, command = [], input } = options;
    this.#user = options.user ?? "0:0";
    this.#variables = [...settings.Env, "HOME=/", ...Object.entries(env).map((entry) => entry.join("="))];
    writeFileSync(join(this.#directory, "hosts"), hosts);
    // The image's volumes stay writable under a read-only root.
    const ownVolumes = Object.keys(settings.Volumes).map((path) => `new:${path}`);
    const [net, host] = name === undefined ? [1, ++containers] : [0, names.indexOf(name) + 1];
    this.process = startProcess([
      ..."unshare --mount --net --pid --fork bash -euc".split(" "),
      ...[setUp, "container", ...ownVolumes, ...volumes, "--", ...this.#variables, ...entrypoint, ...command],
    ], {
      cwd: this.#directory,
      input,
      // A process that changes its user no longer ends with its parent.
      ownGroup: true,
      env: {
        files,
        network: `/proc/${network.pid}/ns/net`,
        user: this.#user,
        address: `10.0.${net}.${host}`,
        mac: `02:00:00:00:0${net}:${host.toString(16).padStart(2, "0")}`,
        rootMode: options.isReadOnly ? "ro" : "rw",
      },
    });
  }

  /** As `docker exec CONTAINER sh -c SCRIPT`. */
  exec(script: string): Promise<Finished> {
    const [uid, gid] = this.#user.split(":");
    return runProcess([
      ...`nsenter --target ${this.#readPid()} --mount --net --pid --root --wd -S ${uid} -G ${gid}`.split(" "),
      ...["env", "-i", ...this.#variables, "sh", "-c", script],
    ]);
  }

  /** As `docker stop`, but it never kills. */
  stop(): Promise<Finished> {
    process.kill(this.#readPid(), "SIGTERM");
    return this.process.ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process.kill();
  }

  /** @returns The id of the container's process 1 on this machine. */
  #readPid(): number {
    return Number(readFileSync(join(this.#directory, "pid"), "utf8"));
  }
}
