/**
 * Makes the container image without a container engine, for `docker load`, `podman load` and `skopeo copy`.
 * Its settings are those of the Dockerfile beside this file. Its root file system has the program, Debian's C
 * library, and what probe scripts in wide use call.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  chmodSync,
  copyFileSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { scriptNames } from "../../cli/setup/zk_scripts/names.ts";
import { scriptText } from "../../cli/setup/zk_scripts/script_text.ts";
import manifest from "../../package.json";
import { root } from "../repository.ts";
import { noticesName, noticesText } from "../notices.ts";

const debianPackages = [
  "libc6",
  "bash",
  "libtinfo6",
  "netcat-openbsd",
  "libbsd0",
  "libmd0",
  "busybox-static",
];
/** Commands of busybox that scripts and people in a container need. */
const busyboxCommands =
  "awk cat chmod chown cp cut date df du echo env false find grep head hostname id kill ln ls mkdir mv ps pwd rm sed seq " +
  "sh sleep sort stat tail tar test touch tr true uname vi wc wget which xargs";
/** Names that Bitnami's chart and the official image call. */
export const entryPoints: readonly string[] = [
  "docker-entrypoint.sh",
  "entrypoint.sh",
  "run.sh",
  ...["entrypoint.sh", "run.sh", "healthcheck.sh"].map((name) => `opt/bitnami/scripts/zookeeper/${name}`),
];
/** User and group of the server, and the directories that belong to them. */
const user = 1000;
const ownDirectories = ["conf", "data", "datalog", "logs", "home/zookeeper"];

/**
 * Makes the image for one architecture.
 *
 * @param architecture Debian's name: `amd64` or `arm64`. Container engines use the same.
 * @param created The time of the commit, in ISO 8601.
 * @throws {Error} apt-get, dpkg-deb or tar fails.
 */
export async function buildImage(
  architecture: string,
  executable: string,
  file: string,
  created: string,
): Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), "zoon-image-"));
  try {
    const tree = join(scratch, "tree");
    mkdirSync(tree);
    installPackages(architecture, scratch, tree);
    installProgram(executable, await noticesText(), tree);
    const layer = join(scratch, "layer.tar");
    const common = ["--numeric-owner", `--mtime=${created}`, "-C", tree];
    const hidden = ownDirectories.map((name) => `--exclude=./${name}`);
    run("tar", ["-cf", layer, "--sort=name", "--owner=0", "--group=0", ...hidden, ...common, "."]);
    run("tar", [
      "-rf",
      layer,
      `--owner=${user}`,
      `--group=${user}`,
      ...common,
      ...ownDirectories.map((name) => `./${name}`),
    ]);
    writeArchive(scratch, layer, { architecture, created }, file);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/**
 * Unpacks Debian's packages for any architecture. Needs no root, since it keeps lists of its own and runs no
 * scripts.
 */
function installPackages(architecture: string, scratch: string, tree: string): void {
  const apt = join(scratch, "apt");
  for (const directory of ["lists/partial", "archives/partial"]) {
    mkdirSync(join(apt, directory), { recursive: true });
  }
  writeFileSync(join(apt, "status"), "");
  const settings = {
    "Dir::State::lists": join(apt, "lists"),
    "Dir::State::status": join(apt, "status"),
    "Dir::Cache": apt,
    "APT::Architecture": architecture,
    "APT::Architectures": architecture,
    // As root it would change to a user who may not write here.
    "APT::Sandbox::User": "root",
  };
  const flags = Object.entries(settings).flatMap(([key, value]) => ["-o", `${key}=${value}`]);
  run("apt-get", [...flags, "update"], apt);
  run("apt-get", [...flags, "download", ...debianPackages], apt);
  for (const name of readdirSync(apt).filter((each) => each.endsWith(".deb"))) {
    run("dpkg-deb", ["--extract", join(apt, name), tree]);
  }
  // Each package keeps the file with its licence.
  for (const name of globSync("usr/share/doc/*/*", { cwd: tree })) {
    if (basename(name) !== "copyright") rmSync(join(tree, name), { recursive: true, force: true });
  }
  for (const unused of ["man", "locale", "info", "lintian"]) {
    rmSync(join(tree, "usr/share", unused), { recursive: true, force: true });
  }
  for (const name of busyboxCommands.split(" ")) symlinkSync("busybox", join(tree, "bin", name));
  symlinkSync("nc.openbsd", join(tree, "bin", "nc"));
}

function installProgram(executable: string, notices: string, tree: string): void {
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(tree, name)), { recursive: true });
    writeFileSync(join(tree, name), text);
  };
  write(
    "etc/passwd",
    `root:x:0:0:root:/root:/bin/sh\nzookeeper:x:${user}:${user}::/home/zookeeper:/bin/sh\n`,
  );
  write(`usr/share/doc/zoon/${noticesName}`, notices);
  write("usr/share/doc/zoon/copyright", readFileSync(join(root, "LICENSE"), "utf8"));
  write("etc/group", `root:x:0:\nzookeeper:x:${user}:\n`);
  for (const name of [...ownDirectories, "root", "usr/local/bin"]) {
    mkdirSync(join(tree, name), { recursive: true });
  }
  mkdirSync(join(tree, "tmp"));
  chmodSync(join(tree, "tmp"), 0o1777);
  copyFileSync(executable, join(tree, "usr/local/bin/zoon"));
  chmodSync(join(tree, "usr/local/bin/zoon"), 0o755);
  for (const name of scriptNames) {
    writeFileSync(join(tree, "usr/local/bin", name), scriptText(name, ["/usr/local/bin/zoon"]), {
      mode: 0o755,
    });
  }
  for (const name of entryPoints) {
    mkdirSync(dirname(join(tree, name)), { recursive: true });
    symlinkSync("/usr/local/bin/zoon", join(tree, name));
  }
}

/**
 * Packs the layer and its settings, as `docker save` does: the layout of OCI, and manifest.json for older
 * engines.
 */
function writeArchive(
  scratch: string,
  layer: string,
  facts: { readonly architecture: string; readonly created: string },
  file: string,
): void {
  const layout = join(scratch, "image");
  const blobs = join(layout, "blobs", "sha256");
  mkdirSync(blobs, { recursive: true });
  const put = (bytes: Uint8Array) => {
    const hash = createHash("sha256").update(bytes).digest("hex");
    writeFileSync(join(blobs, hash), bytes);
    return { digest: `sha256:${hash}`, size: bytes.length, path: `blobs/sha256/${hash}` };
  };
  const putJson = (value: object) => put(Buffer.from(JSON.stringify(value)));
  const tar = readFileSync(layer);
  const content = put(gzipSync(tar));
  const config = putJson({
    ...facts,
    os: "linux",
    config: settingsOf(readFileSync(join(root, "packaging/container/Dockerfile"), "utf8")),
    rootfs: { type: "layers", diff_ids: [`sha256:${createHash("sha256").update(tar).digest("hex")}`] },
  });
  const described = (mediaType: string, { digest, size }: { digest: string; size: number }) => ({
    mediaType: `application/vnd.oci.image.${mediaType}`,
    digest,
    size,
  });
  const image = putJson({
    schemaVersion: 2,
    mediaType: "application/vnd.oci.image.manifest.v1+json",
    config: described("config.v1+json", config),
    layers: [described("layer.v1.tar+gzip", content)],
  });
  const tags = [manifest.version, "latest"];
  const write = (name: string, value: object) => writeFileSync(join(layout, name), JSON.stringify(value));
  write("oci-layout", { imageLayoutVersion: "1.0.0" });
  write("index.json", {
    schemaVersion: 2,
    manifests: tags.map((tag) => ({
      ...described("manifest.v1+json", image),
      // containerd, which stores the images of Docker 29 and Kubernetes, takes the name from the first one.
      annotations: {
        "io.containerd.image.name": `docker.io/library/zoon:${tag}`,
        "org.opencontainers.image.ref.name": tag,
      },
    })),
  });
  write("manifest.json", [{
    Config: config.path,
    RepoTags: tags.map((tag) => `zoon:${tag}`),
    Layers: [content.path],
  }]);
  run("tar", ["-cf", `${file}.part`, "-C", layout, ...readdirSync(layout).sort()]);
  renameSync(`${file}.part`, file);
}

/**
 * @returns The settings that a Dockerfile gives its image.
 * @throws {Error} It has an instruction with another form.
 */
export function settingsOf(dockerfile: string): Record<string, unknown> {
  const environment = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"];
  const settings: Record<string, unknown> = { Env: environment };
  const keys = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, {}]));
  const lastStage = dockerfile.slice(dockerfile.search(/^FROM (?![^]*^FROM )/m));
  for (const [, instruction, value] of lastStage.matchAll(/^([A-Z]+) (.*)$/gm)) {
    if (instruction === "ENV") environment.push(...value.split(" "));
    else if (instruction === "USER") settings.User = value;
    else if (instruction === "VOLUME") settings.Volumes = keys(JSON.parse(value));
    else if (instruction === "EXPOSE") {
      settings.ExposedPorts = keys(value.split(" ").map((port) => `${port}/tcp`));
    } else if (instruction === "ENTRYPOINT") settings.Entrypoint = JSON.parse(value);
    else if (instruction === "HEALTHCHECK") {
      settings.Healthcheck = { Test: ["CMD", ...JSON.parse(value.replace(/^CMD /, ""))] };
    } else if (!["FROM", "RUN", "COPY"].includes(instruction)) {
      throw new Error(
        `the image cannot be made: its Dockerfile has ${instruction}, which image.ts does not know`,
      );
    }
  }
  return settings;
}

function run(command: string, args: readonly string[], cwd = root): void {
  const { status, stdout, stderr, error } = spawnSync(command, args, { cwd, encoding: "utf8" });
  if (status !== 0) {
    throw new Error(`${command} ${args.join(" ")} failed:\n${error?.message ?? stdout + stderr}`);
  }
}
