import { expect, spyOn, test } from "bun:test";
import { ignoringEvents } from "../../../src/base/network.ts";
import { ClientPorts } from "../../../src/server/client_ports.ts";
import { load } from "../../kit/config/load_config.ts";
import { MemoryNetwork } from "../../kit/memory/memory_network.ts";

test.each([
  ["", ["2181 none"]],
  ["client.portUnification=true", ["2181 optional"]],
  ["secureClientPort=2281", ["2281 required", "2181 none"]],
])("with %p the ports and their TLS are %j, also after they were closed", async (line, expected) => {
  const { tls } = load({ cfg: `dataDir=/d\nssl.keyStore.location=/k\nssl.clientAuth=none\n${line}` }).config;
  const network = new MemoryNetwork();
  const listen = spyOn(network, "listen");
  const ports = new ClientPorts({
    network,
    tls,
    accept: () => ignoringEvents,
    portSharing: undefined,
    workers: undefined,
  });
  for (let round = 0; round < 2; round++) {
    listen.mockClear();
    await ports.listen(undefined);
    await ports.listen({ host: "", port: 2181 });
    expect(listen.mock.calls.map((call: unknown[]) => `${call[1]} ${call[4] ?? "none"}`)).toEqual(expected);
    expect(ports.port).toBe(2181);
    ports.close();
  }
});
