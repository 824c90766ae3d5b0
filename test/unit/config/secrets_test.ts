/**
 * A configuration shows no secret, in whatever way its lines are damaged: not in errors, notices or what
 * operators may look at.
 */
import { expect, test } from "bun:test";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { ConfigError } from "../../../src/config/config_error.ts";
import { load, type LoadInput } from "../../kit/config/load_config.ts";
import { countCases, slowTest } from "../../kit/runner/quick_run.ts";

const secret = "q7Zx9vKwJ3mB";
/** Four letters of it in a row are too many. */
const parts = Array.from({ length: secret.length - 3 }, (_, at) => secret.slice(at, at + 4));

const cfg = `dataDir=/data
clientPort=2181
initLimit=10
syncLimit=5
server.1=a:1:2
server.2=b:1:2
server.3=c:1:2
ssl.keyStore.location=/k.pem
ssl.keyStore.password=${secret}
ssl.trustStore.password=${secret}
ssl.quorum.keyStore.password=${secret}
DigestAuthenticationProvider.superDigest=super:${secret}
SASLAuthenticationProvider.superPassword=${secret}
java.security.auth.login.config=/jaas.conf
quorum.auth.enableSasl=true
`;
const jaas = `Server {
  DigestLoginModule required
  user_bob="${secret}"
  user_super="${secret}";
};
QuorumServer { DigestLoginModule required user_qp="${secret}"; };
QuorumLearner { DigestLoginModule required username="qp" password="${secret}"; };
`;

/** @returns All that a server would say of a configuration. */
function saidOf(input: LoadInput): string {
  try {
    const { notices, config } = load(input);
    return JSON.stringify([notices, config.settings]);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
}

slowTest("damaged files", () => {
  const random = seededRandom(11);
  const signs = ['"', "'", "\\", "\\u", "${", "}", " #", "\n", "=", ";", "{", " ", "//", "1", ":"];
  const damaged = (text: string) => {
    const at = randomBelow(random, text.length);
    const cut = randomBelow(random, 2) === 0 ? 1 + randomBelow(random, 3) : 0;
    return text.slice(0, at) + (cut > 0 ? "" : signs[randomBelow(random, signs.length)]) +
      text.slice(at + cut);
  };
  for (let round = 0; round < countCases(300); round++) {
    const files = { "/jaas.conf": round % 2 === 0 ? damaged(jaas) : jaas };
    const said = saidOf({ cfg: round % 2 === 0 ? cfg : damaged(cfg), files, serverId: 1 });
    expect(parts.filter((part) => said.includes(part))).toEqual([]);
  }
});

test("a misspelt key, and two lines that have become one", () => {
  const lines = [
    `ssl.quorum.keyStore.pasword=${secret}`,
    `ssl.sslProvider=JDKssl.keyStore.password=${secret}`,
  ];
  for (const line of lines) {
    expect(saidOf({ cfg: `dataDir=/data\nclientPort=2181\n${line}\n` })).not.toContain(secret);
  }
});
