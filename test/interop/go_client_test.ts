/** The Go client drives the server: test/interop/go/main.go says what it tries. */
import { test } from "bun:test";
import { goProgram, testsOfProgram } from "./client_programs.ts";

const program = goProgram();
if (program === undefined) test.skip("the Go client cannot be built here", () => {});
else await testsOfProgram(program);
