import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readJaasUser } from "../../../../../cli/lib/connect/client_jaas.ts";
import { collectPrinted } from "../../../../kit/printed.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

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

test("a login by Kerberos warns of the settings that it ignores", () => {
  using printed = collectPrinted();
  const file = join(makeTempDir(), "jaas.conf");
  writeFileSync(
    file,
    'Client { Krb5LoginModule required useTicketCache=true renewTGT=true ticketCache="/c"; };',
  );
  delete process.env.KRB5_CONFIG;
  const flags = "-Djava.security.krb5.kdc=k -Dsun.security.krb5.debug=true -Djdk.tls.client.protocols=x";
  readJaasUser(file, { CLIENT_JVMFLAGS: `${flags} -Djava.security.krb5.conf=/no/such/file` });
  expect(printed.err).toBe(
    "zoon: warning: java.security.krb5.conf is ignored: /no/such/file does not exist\n" +
      "zoon: warning: this command ignores these settings of Apache's client: java.security.krb5.kdc, ticketCache\n",
  );
});
