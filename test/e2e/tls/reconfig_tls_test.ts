/** A server joins an ensemble that speaks only TLS, by the steps of the guide. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { findConnectionProblem } from "../../../cli/lib/connect/connection_problem.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { readyPattern } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { until, untilMaxMs } from "../../kit/wait.ts";
import { runZoon, startZoon } from "../../kit/processes/zoon.ts";

test("an observer gets a vote, opens a port without TLS, and closes it again; a mirror follows", async () => {
  const directory = makeTempPath();
  await runZoon(["certificates", directory, "127.0.0.1"]);
  const [ca, own, client] = ["ca", "127.0.0.1", "client"].map((name) => join(directory, `${name}.pem`));
  const [plain, ...ports] = await Promise.all(Array.from({ length: 12 }, freePort));
  const securePort = (id: number) => ports[3 * id - 1];
  const more = (id: number) => id === 1 ? `|127.0.0.1:${ports[9]}:${ports[10]}` : "";
  const line = (id: number, role = "", open = "") =>
    `server.${id}=127.0.0.1:${ports[3 * id - 3]}:${ports[3 * id - 2]}${more(id)}${role};` +
    `${open};${securePort(id)}`;
  const servers = [1, 2, 3].map((id) => {
    const data = join(directory, String(id));
    mkdirSync(data);
    const lines = [
      `dataDir=${data}\ninitLimit=10\nsyncLimit=30\nsilentLeaderMs=0\nreconfigEnabled=true`,
      "multiAddress.enabled=true",
      `ssl.keyStore.location=${own}\nssl.trustStore.location=${ca}\nX509AuthenticationProvider.superUser=CN=client`,
      line(1),
      line(2),
      id === 3 ? line(3, ":observer") : "",
    ];
    writeFileSync(join(data, "zoo.cfg"), lines.join("\n"));
    return startZoon(["server", join(data, "zoo.cfg"), "--id", String(id)]);
  });
  await Promise.all(servers.map((server) => server.line(readyPattern)));
  const [source, tls] = [`127.0.0.1:${securePort(1)}`, ["--ca", ca, "--cert", client]];
  const add = async (member: string) => {
    expect((await runZoon(["shell", ...tls, "-s", source, "reconfig", "-add", member])).code).toBe(0);
  };
  const logs = (id: number, text: string) => until(text, () => servers[id - 1].err.includes(text));

  await add(line(3));
  await logs(3, "mode=follower");
  await add(line(3, "", String(plain)));
  await logs(1, `server.3 opens port ${plain} for clients without TLS`);
  await logs(3, "The client port has moved");
  await add(line(3));
  await logs(3, "Closed the plaintext client port");
  expect(await findConnectionProblem("127.0.0.1", plain, untilMaxMs)).toBe("nothing listens there");

  const mirror = startZoon(["mirror", ...tls, source, makeTempPath()]);
  await mirror.line(/^Following/);
  await Promise.all([mirror, ...servers].map((server) => server.stop()));
});
