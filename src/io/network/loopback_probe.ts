/**
 * A port that can be opened is not always free. macOS and Windows let a program listen on `127.0.0.1:2181`
 * beside another's `*:2181`, and every system does beside `[::1]:2181`. Clients of `localhost:2181` then
 * reach either program.
 */

/** A loopback connection opens at once. Windows may take seconds to refuse one. */
const answerMs = 250;

/** @returns True if a program accepts connections on this port of localhost, over IPv4 or IPv6. */
export async function answersOnLoopback(port: number): Promise<boolean> {
  return (await Promise.all(["127.0.0.1", "::1"].map((host) => acceptsConnections(host, port)))).includes(
    true,
  );
}

function acceptsConnections(hostname: string, port: number): Promise<boolean> {
  return new Promise((done) => {
    const timer = setTimeout(done, answerMs, false);
    // This avoids node:net, because loading it slows the start of a server.
    void Bun.connect({
      hostname,
      port,
      socket: {
        open(socket) {
          // Check both ports: Wine reports a refused connection as open, and a socket can connect to itself.
          done(socket.remotePort === port && socket.localPort !== port);
          socket.end();
        },
        data() {},
      },
    }).catch(() => done(false)).finally(() => clearTimeout(timer));
  });
}
