/** A program for any runtime. It reads ports and TLS options as JSON, and prints how each dial ends. */
import { readFileSync } from "node:fs";
import process from "node:process";
import { describeDialError } from "../../../src/client/dial_problem.ts";
import { nodeDialer } from "../../../src/io/network/node_network.ts";

const ignore = () => ({ onData() {}, onDrain() {}, onClose() {} });
for (const { port, tls } of JSON.parse(readFileSync(0, "utf8"))) {
  console.log(
    await nodeDialer.dial("127.0.0.1", port, 60_000, ignore, tls).then(() => "connected", describeDialError),
  );
}
process.exit();
