import { join } from "node:path";

/** Serves the files of a directory on this machine, as a site with a release does. */
export function serveFiles(directory: string) {
  return Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch: (request) => new Response(Bun.file(join(directory, new URL(request.url).pathname))),
  });
}
