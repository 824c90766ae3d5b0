/** The Go client drives the server: test/interop/go/main.go says what it tries. */
import { goProgram, testsOfProgram } from "./client_programs.ts";

await testsOfProgram(goProgram());
