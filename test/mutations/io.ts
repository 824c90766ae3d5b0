import type { Mutation } from "./mutation.ts";

const disk = "src/io/disk/node_disk.ts";
const thread = "src/io/disk/txn_log_thread.ts";
const callsTest = "test/unit/io/disk/disk_calls_test.ts";

/** The machine's sockets and disk, which the simulator replaces. */
export const io: readonly Mutation[] = [
  {
    bug: "the tail of a shared reply forgets the head's length, so a short write tears the stream",
    file: "src/io/network/bun_socket.ts",
    from: "Math.max(takenOfShared - shared.view.length, 0)",
    to: "Math.max(taken - shared.view.length, 0)",
    noticedBy: ["test/unit/io/network/bun_socket_test.ts#keeps the stream whole"],
  },
  {
    bug:
      "a connection whose FIN waits behind replies is closed without a reset, so they arrive after the lease",
    file: "src/io/network/bun_socket.ts",
    from: "this.#wasDeliveredAtFin = isAllAcknowledged(this.#raw);",
    to: "this.#wasDeliveredAtFin = true;",
    noticedBy: ["test/unit/io/network/bun_socket_test.ts#resets only if bytes are undelivered"],
  },
  {
    bug: "the fsync of a directory does nothing",
    file: disk,
    from: "        fsyncSync(descriptor);\n",
    to: "",
    noticedBy: [callsTest],
  },
  {
    bug: "the log's thread writes nothing",
    file: thread,
    from: "    order[2] = length;\n",
    to: "",
    noticedBy: ["test/unit/io/disk/txn_log_thread_test.ts"],
  },
  {
    bug: "the log's thread writes the rest of a short write at the first position",
    file: thread,
    from: "position + written)",
    to: "position)",
    noticedBy: ["test/unit/io/disk/node_disk_test.ts"],
  },
  {
    bug: "the pool repeats the beginning of a chunk after a short write",
    file: disk,
    from: "chunks[whole].subarray(rest)",
    to: "chunks[whole]",
    noticedBy: ["test/unit/io/disk/node_disk_test.ts"],
  },
  {
    bug: "a failed fsync of the log's thread counts as a failed write",
    file: disk,
    from: "failure.isWritten ? verbs.fsync : verbs.write",
    to: "verbs.write",
    noticedBy: [callsTest],
  },
  {
    bug: "the server exits if the log's thread cannot start",
    file: thread,
    from: "    } catch {\n      return;\n",
    to: "    } catch (error) {\n      throw error;\n",
    noticedBy: ["test/unit/io/disk/txn_log_thread_test.ts#cannot start"],
  },
];
