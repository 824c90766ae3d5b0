/** The first commands in a clone, under other settings and package managers. The clones are made up. */
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { expect, test } from "bun:test";
import manifest from "../../../package.json";
import { root } from "../../../packaging/repository.ts";
import { runProcess, runProcessSync, startProcess } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";

function makeClone(name = "zoon"): string {
  const clone = join(makeTempDir(), name);
  cpSync(join(root, "scripts/bootstrap.mjs"), join(clone, "scripts/bootstrap.mjs"));
  return clone;
}

test("the guide's npm pack builds the package also with ignore-scripts=true", () => {
  const clone = makeTempDir();
  const manifest = { name: "zoon", version: "1.0.0", scripts: { prepack: "mkdir lib" } };
  writeFileSync(join(clone, "package.json"), JSON.stringify(manifest));
  const [line] = /^npm pack.*$/m.exec(readFileSync(join(root, "docs/guide/client.md"), "utf8"))!;
  runProcessSync(line.split(" "), {
    cwd: clone,
    env: { npm_config_ignore_scripts: "true" },
    mustSucceed: true,
  });
  expect(existsSync(join(clone, "lib"))).toBe(true);
});

test.each([..."\"'?"])("a clone below a folder with %s is refused, with the remedy", (character) => {
  const clone = makeClone(`a${character}b/zoon`);
  const { code, err } = runProcessSync(["node", "scripts/bootstrap.mjs", "start.ts"], { cwd: clone });
  expect(code).toBe(1);
  expect(err).toEndWith(`has the character ${character}\nMove the clone to a path without it.\n`);
});

test("a Node that is older than package.json allows is refused in one line, unless Bun has started it", () => {
  const clone = makeClone();
  const oldest = Number(manifest.engines.node.slice(">=".length));
  for (const name of ["npm", "bun"]) writeFileSync(join(clone, name), "#!/bin/sh\nexit 1\n", { mode: 0o755 });
  const start = (major: number, manager: string) => {
    const version = `Object.defineProperty(process.versions, "node", { value: "${major}.9.0" });`;
    writeFileSync(join(clone, "version.cjs"), version);
    return runProcessSync(["node", "--require", "./version.cjs", "scripts/bootstrap.mjs", "start.ts"], {
      cwd: clone,
      env: {
        PATH: `${clone}${delimiter}${process.env.PATH}`,
        npm_execpath: undefined,
        npm_config_user_agent: `${manager}/1.0.0`,
      },
    });
  };
  const older = oldest - 1;
  expect(start(older, "npm")).toEqual({
    code: 1,
    out: "",
    err: `Zoon needs Node ${oldest} or newer, and this is ${older}.9.0. Install it from https://nodejs.org\n`,
  });
  expect(start(oldest, "npm").err).toStartWith("Installing the dependencies");
  expect(start(older, "bun").err).toStartWith("Installing the dependencies");
});

test("under Yarn, npm installs the dependencies", () => {
  const clone = makeClone();
  writeFileSync(join(clone, "yarn.js"), 'console.log("yarn was run"); process.exit(1);');
  writeFileSync(join(clone, "npm"), '#!/bin/sh\necho "npm got $1"; exit 1\n', { mode: 0o755 });
  const { err } = runProcessSync(["node", "scripts/bootstrap.mjs", "start.ts"], {
    cwd: clone,
    env: {
      PATH: `${clone}${delimiter}${process.env.PATH}`,
      npm_execpath: join(clone, "yarn.js"),
      npm_config_user_agent: "yarn/1.22.22 npm/? node/v26.0.0",
    },
  });
  expect(err).toContain("npm got ci");
});

test.each([
  ["NODE_ENV", "production"],
  ["npm_config_omit", "optional"],
  ["npm_config_bin_links", "false"],
])("with %s=%s all dependencies are installed, also after the user's own npm ci", (name, value) => {
  const clone = makeClone();
  const write = (file: string, manifest: object) => {
    mkdirSync(dirname(join(clone, file)), { recursive: true });
    writeFileSync(join(clone, file), JSON.stringify({ version: "1.0.0", ...manifest }));
  };
  write("tool/package.json", { name: "tool", bin: "package.json" });
  write("native/package.json", { name: "native", os: [process.platform], cpu: [process.arch] });
  writeFileSync(join(clone, ".npmrc"), "install-links=true\n");
  write("package.json", {
    devDependencies: { tool: "file:tool" },
    optionalDependencies: { native: "file:native" },
  });
  const run = (line: string, env = {}) => runProcessSync(line.split(" "), { cwd: clone, env });
  run("npm install --offline --package-lock-only");
  run("npm ci --offline --omit=optional");
  run("node scripts/bootstrap.mjs start.ts", { [name]: value, npm_config_user_agent: undefined });
  expect(["native", ".bin/tool"].filter((file) => !existsSync(join(clone, "node_modules", file)))).toEqual(
    [],
  );
});

test("npm start leaves nothing running if npm is killed while the dependencies are installed", async () => {
  const clone = makeClone();
  cpSync(join(root, "package.json"), join(clone, "package.json"));
  symlinkSync(join(root, "node_modules"), join(clone, "node_modules"));
  writeFileSync(join(clone, "npm"), '#!/bin/sh\nkill -9 "$STARTER"\n', { mode: 0o755 });
  writeFileSync(join(clone, "start.ts"), 'await Bun.sleep(60_000); console.log("still running");');
  const starter = startProcess(["sh", "-c", "STARTER=$$ node scripts/bootstrap.mjs start.ts; exit"], {
    cwd: clone,
    env: {
      PATH: `${clone}${delimiter}${process.env.PATH}`,
      npm_execpath: undefined,
      npm_config_user_agent: undefined,
    },
    ownGroup: true,
  });
  // The output ends with the last process that can write to it.
  expect(await starter.ended)
    .toEqual({ code: 137, out: "", err: "Installing the dependencies of package-lock.json …\n" });
});

test("npm start ignores the JVM flags of the user's other servers, and says so", async () => {
  const { code, err } = await runProcess(
    [process.execPath, join(root, "scripts/start.ts"), "1", "--", "true"],
    { cwd: makeTempDir(), env: { SERVER_JVMFLAGS: "-Dzookeeper.sessionRequireClientSASLAuth=true" } },
  );
  expect(err).toContain("Ignoring SERVER_JVMFLAGS");
  expect(code).toBe(0);
});
