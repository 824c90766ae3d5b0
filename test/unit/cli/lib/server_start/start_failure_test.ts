import { expect, test } from "bun:test";
import { explainListenError } from "../../../../../cli/lib/server_start/start_failure.ts";
import { ListenError } from "../../../../../src/base/network.ts";
import { load } from "../../../../kit/config/load_config.ts";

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

test("the error for another machine's address names myid first, if the id has chosen that address", () => {
  const explain = (client: string, port: number) =>
    explainListenError(
      new ListenError("EADDRNOTAVAIL", "not here", { host: "10.0.0.2", port }),
      load({
        cfg:
          `dataDir=/data\ninitLimit=5\nsyncLimit=2\nserver.1=zk1:2888:3888\nserver.2=zk2:2888:3888${client}\n`,
        serverId: 2,
      }).config,
    );
  expect(explain(";2181", 3888)).toBe(
    "cannot listen on zk2:3888 for elections: by /data/myid or --id this is server 2, but zk2 is not an " +
      "address of this machine. Correct the id, or else the address in the line server.2",
  );
  expect(explain(";public2:2181", 2181)).toContain("/data/myid or --id this is server 2, but public2 is not");
  expect(explain("\nclientPort=2181\nclientPortAddress=other", 2181))
    .toBe("cannot listen on other:2181: other is not an address of this machine");
});

test("the error for a busy port of a member names myid, since another member on this machine may have it", () => {
  const cfg =
    "dataDir=/data\ninitLimit=5\nsyncLimit=2\nserver.1=a:2888:3888;2181\nserver.2=a:2889:3889;2182\n";
  const explain = (port: number) =>
    explainListenError(
      new ListenError("EADDRINUSE", "busy", { host: "a", port }),
      load({ cfg, serverId: 2 }).config,
      () => undefined,
    );
  expect(explain(3889)).toEndWith(
    "every server. But if that process is server 2, correct the id in /data/myid",
  );
  expect(explain(2182)).not.toContain("myid");
});
