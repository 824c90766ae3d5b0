/** `backup save -s` sends the super user's password, so it says if a proxy gets the request. */
import { afterAll } from "bun:test";
import { testRows } from "../../flag_rows.ts";

const [server, proxy] = ["server", "proxy"].map((name) =>
  Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: () => new Response(`"error" : "from the ${name}"`, { status: 502 }),
  })
);
afterAll(() => Promise.all([server.stop(true), proxy.stop(true)]));

const save = "zoon backup save file --auth digest:super:x -s";
const notice =
  "request goes through the proxy http://127.0.0.1:… (http_proxy). … add zk1.invalid to no_proxy";

testRows(
  () => ({
    SERVER: server.url.host,
    PROXY: `http://ann:secret@${proxy.url.host}`,
    no_proxy: "",
    NO_PROXY: "",
  }),
  [
    [`http_proxy=$PROXY ${save} $SERVER`, 1, "zoon: No server sent a snapshot: | …: from the server"],
    [
      `http_proxy=$PROXY ${save} ,$SERVER`,
      1,
      "zoon: No server sent a snapshot: |   127.0.0.1:…: from the server",
    ],
    [`http_proxy=$PROXY ${save} http://$SERVER`, 2, "… is not host:port"],
    [`ALL_PROXY=$PROXY ${save} $SERVER`, 1, "zoon: No server sent a snapshot: | …: from the server"],
    [
      `http_proxy=$PROXY ${save} zk1.invalid`,
      1,
      `zoon: zk1.invalid: the ${notice} | …: from the proxy. The ${notice}`,
    ],
  ],
);
