import { expect, test } from "bun:test";
import { type AddressInfo, createServer } from "node:net";
import { probeMember } from "../../../../../cli/data/recover_quorum/other_member.ts";

test("a member may be alive if one of its three ports answers, and tells its newest txn if it can", async () => {
  const answers: Record<string, string> = {
    srvr: "This ZooKeeper instance is not currently serving requests\n",
    mntr: "This ZooKeeper instance is not currently serving requests\nzk_last_zxid\t0x100000007\n",
  };
  const listener = createServer((socket) =>
    socket.on("data", (word) => socket.end(answers[word.toString()] ?? ""))
  );
  await new Promise<void>((done) => listener.listen(0, "127.0.0.1", done));
  const { port } = listener.address() as AddressInfo;
  const look = (quorumPort: number, electionPort: number, clientPort: number) =>
    probeMember(
      {
        id: 2,
        addresses: [{ host: "127.0.0.1", quorumPort, electionPort }],
        observer: false,
        client: undefined,
      },
      { host: "", port: clientPort },
    );
  expect(await look(port, 1, 1)).toMatchObject({ answers: true, seen: `quorum port ${port}` });
  expect(await look(1, port, 1)).toMatchObject({ answers: true, seen: `election port ${port}` });
  expect(await look(1, 1, port)).toMatchObject({
    answers: true,
    seen: `client port ${port}: has no quorum, last txn 0x100000007`,
  });
  listener.close();
  expect(await look(port, port, port)).toMatchObject({ answers: false, seen: "nothing listens there" });
});
