import { Command } from "@commander-js/extra-typings";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";
import {
  argument,
  file,
  type FlagRows,
  type FlagValues,
  port,
  text,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
HOSTS are client ports of running servers, Zoon's or Apache's. The copy in DIRECTORY has all znodes
with their versions and zxids, the counters of sequential znodes, and the ephemeral znodes. The
mirror follows the leader without being a member: it has no vote, and changes no source znodes.

It runs until Ctrl-C or SIGTERM, and waits while no server can be reached. The same command continues
the copy. With --client-port it answers clients that accept a read-only server, such as zoon shell -r.

--config names a zoo.cfg with the keys for TLS and logins between the servers (sslQuorum,
ssl.quorum.*, quorum.auth.*), and with their server.N lines if clients cannot read those.

--promote makes the copy an ensemble of its own, which begins in a new epoch. Stop the mirror first.
Clients that reach it before their session times out keep their session. Apache's servers can use
the directory, too.

Exit code: 0 stopped or promoted, 1 failed, 2 wrong usage.

Examples:
  $ zoon mirror zk1:2181,zk2:2181,zk3:2181 /srv/copy
  $ zoon mirror --client-port 2182 zk1:2181 /srv/copy
  $ zoon mirror --promote /srv/copy
  $ zoon mirror --promote --members new1,new2,new3 /srv/copy`;

const flagRows = {
  "client-port": { value: port, about: "port for clients (default: none; with --promote 2181)" },
  "client-address": {
    value: text("host", "address"),
    about: "address to listen on for read-only clients (default: 127.0.0.1)",
  },
  config: { value: file, about: "a zoo.cfg with the settings for connections between servers" },
  promote: { about: "turn the copy into a separate ensemble" },
  members: {
    value: text("hosts"),
    about: "with --promote: hosts of the new ensemble (default: a single server)",
  },
  json: { about: "print a JSON status line when the state changes, and every 10 seconds" },
} satisfies FlagRows;

export type MirrorFlags = FlagValues<typeof flagRows>;

/** `zoon mirror`: a live copy of an ensemble, which can be promoted to a separate ensemble. */
export function defineMirrorCommand() {
  return withFlags(withTlsFlags(new Command("mirror")), flagRows)
    .description("Keep a live copy of an ensemble, or promote that copy.")
    .usage("[options] <hosts> <directory>\n       zoon mirror --promote [options] <directory>")
    .addArgument(
      argument("[hosts]", "address", "servers to copy from: host:port,host:port… (not with --promote)", {
        isOmittedFirst: true,
      }),
    )
    .addArgument(argument("[directory]", "file", "directory of the copy"))
    .addHelpText("after", more)
    .action(async (hosts, directory, flags) => {
      const words = [hosts, directory].filter((word) => word !== undefined);
      if (flags.promote) {
        if (flags.members?.trim()) (await import("./member_warnings.ts")).warnOfMembers(flags.members);
        const { promoteMirror } = await import("./promote.ts");
        process.exitCode = promoteMirror(words, flags);
      } else {
        const { runMirror } = await import("./run.ts");
        process.exitCode = await runMirror(words, flags);
      }
    });
}
