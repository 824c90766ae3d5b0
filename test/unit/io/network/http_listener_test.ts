import { expect, test } from "bun:test";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import {
  type HttpListener,
  type HttpService,
  listenHttp,
  serveHttpOnUnixSocket,
} from "../../../../src/io/network/http_listener.ts";
import { hasIpv6 } from "../../../kit/network/ipv6.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";

const echo: HttpService = {
  answer: ({ method, path, parameter, header }, done) =>
    done({ status: 202, headers: { "x-path": path }, body: `${method} ${parameter("a")} ${header("x-b")}` }),
};

async function withListener(use: (url: string, listener: HttpListener) => Promise<void>): Promise<void> {
  const listener = listenHttp("127.0.0.1", 0, echo);
  try {
    await use(`http://127.0.0.1:${listener.port}`, listener);
  } finally {
    listener.close();
  }
}

test("hands requests to the service and sends its replies", () =>
  withListener(async (url) => {
    const reply = await fetch(`${url}/commands/x?a=1%202`, { headers: { "X-B": "two" } });
    expect([reply.status, reply.headers.get("x-path"), await reply.text()]).toEqual([
      202,
      "/commands/x",
      "GET 1 2 two",
    ]);
    expect(await (await fetch(url, { method: "HEAD" })).text()).toBe("");
  }));

test("a port that is taken is a ListenError with its address", () =>
  withListener((_url, { port }) => {
    expect(() => listenHttp("127.0.0.1", port, echo)).toThrow(
      expect.objectContaining({ code: "EADDRINUSE", address: { host: "127.0.0.1", port } }),
    );
    return Promise.resolve();
  }));

test("a port without an address takes IPv4 and IPv6", async () => {
  const listener = listenHttp("", 0, echo);
  try {
    for (const host of ["127.0.0.1", ...(hasIpv6 ? ["[::1]"] : [])]) {
      expect((await fetch(`http://${host}:${listener.port}/`)).status).toBe(202);
    }
  } finally {
    listener.close();
  }
});

test.each(["", "a b", "a/b", "[", "zk1:99999", "::1", "%", undefined])(
  "a request with the Host %p is answered like any other",
  (host) =>
    withListener(async (_url, { port }) => {
      const socket = connect(port, "127.0.0.1");
      socket.write(
        `GET /ready?a=1 HTTP/1.0\r\n${host === undefined ? "" : `Host: ${host}\r\n`}X-B: 2\r\n\r\n`,
      );
      expect(await text(socket)).toMatch(/^HTTP\/1.1 202 .*x-path: \/ready\r.*GET 1 2$/is);
    }),
);

test("the reply to a request that throws shows nothing of the error", async () => {
  const listener = listenHttp("127.0.0.1", 0, {
    answer() {
      throw new Error("internal");
    },
  });
  using _ = { [Symbol.dispose]: listener.close };
  const reply = await fetch(`http://127.0.0.1:${listener.port}/`);
  expect([reply.status, await reply.text()]).toEqual([500, ""]);
});

slowTest(
  "silent clients are closed, and clients that wait for the server are not, also on a Unix socket",
  async () => {
    const { promise: isReady, resolve: makeReady } = Promise.withResolvers<void>();
    const slow: HttpService = {
      async answer({ body }, done) {
        const upload = body === null ? "" : await text(body).catch(() => "");
        await isReady;
        done({ status: 200, headers: {}, body: `got ${upload}.` });
      },
    };
    const listener = listenHttp("127.0.0.1", 0, slow);
    const path = join(makeTempDir(), "http");
    const stop = serveHttpOnUnixSocket(path, slow);
    const sendToBoth = (bytes: string) =>
      Promise.all([connect(listener.port, "127.0.0.1"), connect(path)].map((socket) => {
        socket.write(bytes);
        return text(socket).catch(() => "");
      }));
    const post = "POST / HTTP/1.0\r\nContent-Length: 2\r\n\r\n";
    try {
      const waiting = Promise.all([sendToBoth("GET / HTTP/1.0\r\n\r\n"), sendToBoth(`${post}ab`)]);
      expect(await Promise.all([sendToBoth(""), sendToBoth(`${post}a`)])).toEqual([["", ""], ["", ""]]);
      makeReady();
      const bodies = (await waiting).flat().map((reply) => reply.split("\r\n\r\n")[1]);
      expect(bodies).toEqual(["got .", "got .", "got ab.", "got ab."]);
    } finally {
      listener.close();
      stop();
    }
  },
);
