/** kazoo drives the server: test/interop/python/kazoo_client.py says what it tries. */
import { pythonProgram, testsOfProgram } from "./client_programs.ts";
import { allTransports } from "./target.ts";

await testsOfProgram(pythonProgram("kazoo_client.py"), allTransports);
