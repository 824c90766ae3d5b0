/** Finds the keys and certificates that tests use. `test/unit/tls/read_store_test.ts` describes them. */
import { join } from "node:path";

export function locateStore(name: string): string {
  return join(import.meta.dir, "../unit/tls/stores", name);
}
