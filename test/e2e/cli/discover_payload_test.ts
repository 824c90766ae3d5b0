import { expect, test } from "bun:test";
import { connect } from "../../../mod.ts";
import { startServer } from "../../kit/processes/server.ts";
import { runZoon, startZoon } from "../../kit/processes/zoon.ts";

test("the payload of an instance keeps its digits, when it is stored and when it is printed", async () => {
  await using server = await startServer();
  const payload = '{"id":9007199254740993,"price":19.90,"far":[1e400]}';
  const discover = ["discover", "-s", server.address, "/services", "api"];
  await using _ = startZoon([...discover, "--register", "10.0.0.7:80", "--payload", payload]);
  expect((await runZoon([...discover, "--wait", "--json"])).out).toContain(`"payload":${payload},`);
  await using zk = await connect(server.address);
  const [id] = (await zk.getChildren("/services/api")).children;
  expect((await zk.getData(`/services/api/${id}`)).text).toContain(`"payload":${payload},`);
});
