import { expect, test } from "bun:test";
import { type ShedCommandHost, shedConnections } from "../../../../src/admin/http/shed_command.ts";

/** A server with 200 clients. */
const access: ShedCommandHost = {
  authenticate: (
    _scheme,
    credential,
  ) => [{ scheme: credential === "super:secret" ? "super" : "digest", id: "" }],
  shed: (percentage, done) => done(2 * percentage),
};

const run = (body: string | null, authorization = "digest super:secret") =>
  shedConnections(access, { authorization }, body === null ? null : new Response(body).body);

test("the reply has Apache's fields", async () => {
  for (
    const [text, percentage] of [["0", 0], ["25", 25], ['"25"', 25], ["25.9", 25], ["100", 100]] as const
  ) {
    expect(await run(`{"percentage": ${text}}`))
      .toEqual({
        status: 200,
        fields: { connections_shed: 2 * percentage, percentage_requested: percentage },
      });
  }
});

test("only the super user may shed connections", async () => {
  expect((await shedConnections(access, {}, null)).status).toBe(401);
  expect((await run('{"percentage": 5}', "digest bob:secret")).status).toBe(403);
});

test.each([
  [null, "Request body is required"],
  ["percentage=5", "Invalid JSON"],
  [`{"percentage": 5${" ".repeat(5000)}}`, "Invalid JSON"],
  ["{}", "Missing required field: percentage"],
  ["null", "Missing required field: percentage"],
  ['{"percentage": -1}', "Percentage must be between 0 and 100"],
  ['{"percentage": 101}', "Percentage must be between 0 and 100"],
  ['{"percentage": "half"}', "Percentage must be between 0 and 100"],
])("wrong body %# is refused", async (body, error) => {
  expect(await run(body)).toEqual({ status: 400, error: expect.stringContaining(error) });
});

test.each([[4096, 200], [4097, 400]])("a body of %d bytes gets %d", async (size, status) => {
  expect((await run('{"percentage": 5}'.padEnd(size))).status).toBe(status);
});
