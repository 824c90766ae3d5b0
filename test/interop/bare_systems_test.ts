/**
 * A release is installed by its script on bare systems, from a server on this machine, and serves clients
 * there.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "bun:test";
import { archive, writeInstallers } from "../../packaging/release/build.ts";
import { buildFor, platformNames } from "../../packaging/executable/build.ts";
import { serveFiles } from "../kit/network/file_server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { addCppLibrary, makeBareSystem, runOn, type System } from "./bare_systems.ts";

const directory = makeTempDir();
const release = join(directory, "release");
const server = serveFiles(release);
const url = `http://127.0.0.1:${server.port}`;

beforeAll(async () => {
  mkdirSync(release);
  // The other platforms are not tried here.
  const other = join(directory, "other");
  writeFileSync(other, "");
  const tried = ["linux-x64", "linux-x64-musl"];
  for (const platform of platformNames) {
    await archive(platform, tried.includes(platform) ? buildFor(platform) : other, release);
  }
  writeInstallers(release, url);
});

afterAll(() => server.stop(true));

const install = `wget -q -O - ${url}/install.sh | sh`;
const use = `
  cd /root
  zoon server --client-port 0 > out 2> log &
  until grep -qs ready out; do sleep 0.1; done
  address=$(grep -o '127.0.0.1:[0-9]*' out)
  zoon shell -s "$address" create /greeting hello
  zoon shell -s "$address" get /greeting`;

function systemOf(system: System): string {
  const root = join(directory, system);
  makeBareSystem(system, root);
  return root;
}

test("on Debian", async () => {
  const output = await runOn(systemOf("Debian"), `${install}\n${use}`);
  expect(output).toContain("Installed /usr/local/bin/zoon");
  expect(output).toEndWith("Created /greeting\nhello\n");
});

test("on Alpine, where it first asks for libstdc++", async () => {
  const root = systemOf("Alpine");
  expect(await runOn(root, install)).toContain('run "apk add libstdc++" and try again');
  addCppLibrary(root);
  const output = await runOn(root, `${install}\n${use}`);
  expect(output).toContain("Installed /usr/local/bin/zoon");
  expect(output).toEndWith("Created /greeting\nhello\n");
});
