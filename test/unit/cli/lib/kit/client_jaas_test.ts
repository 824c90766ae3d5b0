import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readJaasUser } from "../../../../../cli/lib/kit/connect/client_jaas.ts";
import { makeTempDir } from "../../../../kit/temporary.ts";

test("the user of zkCli.sh comes from its JVM flags", () => {
  const directory = makeTempDir();
  const file = join(directory, "jaas.conf");
  writeFileSync(
    file,
    'Client { M required username="bob" password="x y"; }; Server { M required user_a="b"; };',
  );
  const bob = { username: "bob", password: "x y" };
  const flag = `-Djava.security.auth.login.config=${file}`;
  expect(readJaasUser(undefined, { CLIENT_JVMFLAGS: `-Xmx1g ${flag}` })).toEqual(bob);
  expect(readJaasUser(undefined, { JVMFLAGS: flag })).toEqual(bob);
  expect(readJaasUser(undefined, { JVMFLAGS: `${flag} -Dzookeeper.sasl.client=false` })).toBeUndefined();
  // A server's file in JVMFLAGS is no mistake, but one that was meant for the client is.
  const other = `${flag} -Dzookeeper.sasl.clientconfig=Other`;
  expect(readJaasUser(undefined, { JVMFLAGS: other })).toBeUndefined();
  expect(() => readJaasUser(undefined, { CLIENT_JVMFLAGS: other })).toThrow("section Other does not exist");
});
