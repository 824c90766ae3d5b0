/** Apache's C client drives the server: test/interop/c/client.c says what it tries. */
import { cProgram, testsOfProgram } from "./client_programs.ts";
import { allTransports } from "./target.ts";

await testsOfProgram(cProgram(), allTransports);
