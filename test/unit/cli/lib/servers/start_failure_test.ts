import { expect, test } from "bun:test";
import { explainListenError } from "../../../../../cli/lib/servers/start_failure.ts";
import { ListenError } from "../../../../../src/base/network.ts";
import { load } from "../../../../kit/load_config.ts";

const { config } = load({ cfg: "dataDir=/data\nclientPort=40000\n" });
const busy = new ListenError("EADDRINUSE", "busy", { host: "::", port: 40000 });

test("the error for a busy port names the process that uses it, and for how long", () => {
  const owner = { pid: 7, name: "java" };
  expect(explainListenError(busy, config, () => owner)).toBe(
    "cannot listen on 0.0.0.0:40000: process 7 (java) uses it; stop that process, or choose another with --client-port",
  );
  expect(explainListenError(busy, config, () => ({ ...owner, outgoing: true }))).toBe(
    "cannot listen on 0.0.0.0:40000: an outgoing connection of process 7 (java), until that connection closes; the system " +
      "assigns ports above 32768 to outgoing connections. Try again, or choose another with --client-port",
  );
});

test("the error for a port that the configuration names twice blames no process", () => {
  const twice = (lines: string) =>
    explainListenError(
      busy,
      load({ cfg: `dataDir=/data\nclientPort=40000\n${lines}`, serverId: 1 }).config,
      () => undefined,
    );
  expect(twice("secureClientPort=40000\nssl.keyStore.location=/k\nssl.clientAuth=none\n")).toBe(
    "cannot listen on 0.0.0.0:40000 for TLS clients: clientPort and secureClientPort are the same port; " +
      "choose another secureClientPort",
  );
  expect(twice("initLimit=5\nsyncLimit=2\nserver.1=a:2888:40000\nserver.2=b:1:2\n")).toContain(
    "clientPort and the second port of server.1 are the same port",
  );
});
