import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { connect } from "../../../../mod.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { patientFlags, startZoon } from "../../../kit/processes/zoon.ts";

test(
  "zoon ensemble --tls makes certificates for clients, who use the same ports as those without",
  async () => {
    const dataDir = makeTempPath();
    const run = startZoon(["ensemble", "--tls", "--base-port", "0", "--data-dir", dataDir, ...patientFlags]);
    const [, hosts] = await run.line(/^ready (\S+) leader/);
    const textOf = (name: string) => readFileSync(join(dataDir, "certificates", `${name}.pem`), "utf8");
    const client = textOf("client");
    const secure = await connect(hosts, { tls: { ca: textOf("ca"), cert: client, key: client } });
    expect(await secure.whoAmI()).toContainEqual({ scheme: "x509", user: "CN=client" });
    await secure.create("/by-tls", "1");
    const plain = await connect(hosts);
    await plain.sync("/");
    expect((await plain.getData("/by-tls")).text).toBe("1");
    await Promise.all([secure.close(), plain.close()]);
    const files = ["ca", "client"].map((name) => join(dataDir, "certificates", `${name}.pem`));
    const doctor = startZoon([
      "doctor",
      "--ca",
      files[0],
      "--cert",
      files[1],
      "-s",
      hosts,
      "--timeout",
      "60s",
    ]);
    await doctor.ended;
    expect(doctor.out.match(/client port \S+ answers without TLS/g)).toHaveLength(3);
    expect(doctor.out).not.toContain("error");
    await run.stop();
  },
);
