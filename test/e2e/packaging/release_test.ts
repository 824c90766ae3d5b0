/**
 * The files of a release, made for a small script in the executable's place, and installed from a server on
 * this machine.
 */
import {
  chmodSync,
  cpSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, expect, test } from "bun:test";
import { archive, fillTemplate, releaseUrl, writeInstallers } from "../../../packaging/release/build.ts";
import { partsList } from "../../../packaging/parts_list.ts";
import { platformNames } from "../../../packaging/executable/build.ts";
import { serveFiles } from "../../kit/network/file_server.ts";
import { runProcess } from "../../kit/processes/process.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";

const release = makeTempPath();
const server = serveFiles(release);
const url = `http://127.0.0.1:${server.port}`;

beforeAll(async () => {
  mkdirSync(release, { recursive: true });
  const program = join(release, "program");
  for (const platform of platformNames) {
    writeFileSync(program, `#!/bin/sh\necho "zoon for ${platform}"\n`, { mode: 0o755 });
    await archive(platform, program, release);
  }
  writeInstallers(release, url);
});

afterAll(() => server.stop(true));

const install = (directory: string, more: Record<string, string> = {}, ...words: string[]) =>
  runProcess(["sh", join(release, "install.sh"), ...words], { env: { ZOON_DIR: directory, ...more } });

test.skipIf(process.platform === "win32")(
  "the install script installs the program for this machine, with manual page and completion, and removes them",
  async () => {
    const prefix = makeTempPath(), directory = join(prefix, "bin");
    const files = () =>
      globSync("**", { cwd: prefix }).filter((name) => statSync(join(prefix, name)).isFile()).sort();
    const { code, out } = await install(directory);
    expect({ code, out }).toMatchObject({ code: 0 });
    expect(out).toContain(`zoon for linux-${process.arch}\nInstalled ${directory}/zoon\n`);
    expect(out).toContain("Add it to your PATH");
    expect(files()).toEqual([
      "bin/zoon",
      "share/bash-completion/completions/zoon",
      "share/doc/zoon/NOTICES.txt",
      "share/doc/zoon/zoo_sample.cfg",
      "share/fish/vendor_completions.d/zoon.fish",
      "share/man/man1/zoon.1",
      "share/zsh/site-functions/_zoon",
    ]);
    const notices = readFileSync(join(prefix, "share/doc/zoon/NOTICES.txt"), "utf8");
    expect(notices).toMatch(
      /JavaScriptCore \w+ \(LGPL[^]*BoringSSL[^]*\nzod [^]*Copyright[^]*Lesser General/,
    );
    writeFileSync(join(directory, "other"), "");
    expect((await install(directory, {}, "--uninstall")).code).toBe(0);
    expect(files()).toEqual(["bin/other"]);
    expect((await install(directory, {}, "--uninstall")).code).toBe(1);
  },
);

test.skipIf(process.platform === "win32")("a download with a wrong sum is not installed", async () => {
  const directory = makeTempPath();
  const other = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: () => new Response("other bytes") });
  try {
    const { code, err } = await install(directory, { ZOON_URL: `http://127.0.0.1:${other.port}` });
    expect(code).toBe(1);
    expect(err).toContain("instead of");
    expect(err).toContain("nothing was installed");
    expect(readdirSync(directory)).toEqual([]);
  } finally {
    await other.stop(true);
  }
});

test.skipIf(process.platform === "win32").each([
  ["as it is", (path: string) => `file://${path}`],
  ["encoded", (path: string) => pathToFileURL(path).href],
])("the install script takes a directory whose path is in the URL %s", async (_, toUrl) => {
  const copy = makeTempPath("my [files] #1");
  cpSync(release, copy, { recursive: true });
  expect(await install(makeTempPath("bin"), { ZOON_URL: toUrl(copy), XDG_DATA_HOME: makeTempPath() }))
    .toMatchObject({ code: 0, err: "" });
});

test.skipIf(process.platform !== "linux")(
  "the files of an archive are root's, and only root may change them, also if a user built it",
  async () => {
    const directory = makeTempDir();
    const program = join(directory, "program");
    writeFileSync(program, "");
    chmodSync(program, 0o777);
    // With this variable, tar acts as if the files belonged to another user.
    process.env.TAR_OPTIONS = "--owner=builder:1234 --group=builder:1234";
    const file = await archive("linux-x64", program, directory);
    const { out } = await runProcess(["tar", "--numeric-owner", "-tvzf", file]);
    expect(new Set(out.match(/^\S+ \S+/gm))).toEqual(new Set(["-rw-r--r-- 0/0", "-rwxr-xr-x 0/0"]));
  },
);

test("what package managers read names files of the release with their sums", () => {
  const sums = new Map(platformNames.map((name) => [name.replace(".exe", ""), "ab12"]));
  const facts = { version: "1.2.3", description: "A server", url: "https://host/v1" };
  expect(fillTemplate("{{url}}/zoon-{{version}} {{sha256:linux-x64}}", facts, sums)).toBe(
    "https://host/v1/zoon-1.2.3 ab12",
  );
  expect(() => fillTemplate("{{sha256:linux-mips}}", facts, sums)).toThrow("{{sha256:linux-mips}}");
  const scoop = JSON.parse(readFileSync(join(release, "zoon.json"), "utf8"));
  const file = scoop.architecture["64bit"].url.slice(url.length + 1);
  const sum = new Bun.CryptoHasher("sha256").update(readFileSync(join(release, file))).digest("hex");
  expect(scoop.architecture["64bit"].hash).toBe(sum);
});

test("a clone of GitHub knows where its releases are", () => {
  const expected = "https://github.com/owner/zoon/releases/download/v1.2.3";
  for (const origin of ["https://github.com/owner/zoon.git\n", "git@github.com:owner/zoon.git"]) {
    expect(releaseUrl(origin, "1.2.3")).toBe(expected);
  }
  expect(releaseUrl("/home/me/zoon", "1.2.3")).toBeUndefined();
});

test("the list of parts has the runtime, and what the program and the console's page contain", async () => {
  const { components } = await partsList() as { components: { name: string; version: string }[] };
  const names = components.map(({ name }) => name);
  for (
    const name of ["bun", "JavaScriptCore", "BoringSSL", "zod", "commander", "preact", "diff", "node-diff3"]
  ) {
    expect(names).toContain(name);
  }
  for (const name of ["typescript", "deno"]) expect(names).not.toContain(name);
});
