/**
 * What configurations that are in wide use come to: container images, distributions, operators, and the
 * guides of programs that need ZooKeeper. Each has the keys that its source sets. No setting may be lost in
 * silence: it works, or is in `unused` or `unknown`, which the server logs, or refuses the start.
 */
import { expect, test } from "bun:test";
import { load, refusal } from "../../kit/config/load_config.ts";

interface Sample {
  /** Keys and values, `;` between them. */
  cfg: string;
  files?: Record<string, string>;
  environment?: Record<string, string>;
  /** Keys that are logged as without effect, and those that are none. */
  unused?: string;
  unknown?: string;
  /** Keys that refuse the start. */
  refused?: string[];
}

const three = "server.1=zk1:2888:3888;server.2=zk2:2888:3888;server.3=zk3:2888:3888";
const limits = "tickTime=2000;initLimit=10;syncLimit=5";
const sample = `${limits};dataDir=/var/lib/zookeeper;clientPort=2181`;
const prometheus =
  "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
const sasl = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

const samples: Record<string, Sample> = {
  "Apache's zoo_sample.cfg": { cfg: sample },
  "the official image, one server": {
    cfg:
      "dataDir=/data;dataLogDir=/datalog;tickTime=2000;initLimit=5;syncLimit=2;autopurge.snapRetainCount=3;" +
      "autopurge.purgeInterval=0;maxClientCnxns=60;standaloneEnabled=true;admin.enableServer=true;" +
      "server.1=localhost:2888:3888\\;2181",
  },
  "the official image, three servers": {
    cfg: "dataDir=/data;dataLogDir=/datalog;tickTime=2000;initLimit=5;syncLimit=2;maxClientCnxns=60;" +
      "standaloneEnabled=true;admin.enableServer=true;4lw.commands.whitelist=srvr,mntr;" +
      "server.1=0.0.0.0:2888:3888\\;2181;server.2=zoo2:2888:3888\\;2181;server.3=zoo3:2888:3888\\;2181",
  },
  "Bitnami's image": {
    cfg:
      `${limits};dataDir=/bitnami/zookeeper/data;clientPort=2181;maxClientCnxns=60;maxCnxns=0;snapCount=100000;` +
      "preAllocSize=65536;autopurge.purgeInterval=0;autopurge.snapRetainCount=3;reconfigEnabled=false;" +
      "quorumListenOnAllIPs=false;4lw.commands.whitelist=srvr, mntr;maxSessionTimeout=40000;" +
      "admin.serverPort=8080;admin.enableServer=true;standaloneEnabled=true",
  },
  "Bitnami's image with TLS for clients": {
    cfg:
      `${sample};secureClientPort=3181;serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory;` +
      "ssl.keyStore.location=/k.jks;ssl.keyStore.password=x;ssl.clientAuth=need",
    refused: ["secureClientPort"],
  },
  "Strimzi's operator": {
    cfg: "tickTime=2000;initLimit=5;syncLimit=2;autopurge.purgeInterval=1;dataDir=/var/lib/zookeeper/data;" +
      "clientPort=12181;clientPortAddress=127.0.0.1;secureClientPort=2181;sslQuorum=true;standaloneEnabled=false;" +
      `reconfigEnabled=true;serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory;` +
      "ssl.keyStore.location=/k.p12;ssl.keyStore.password=x;ssl.keyStore.type=PKCS12;ssl.trustStore.location=/t.p12;" +
      "ssl.trustStore.password=x;ssl.trustStore.type=PKCS12;ssl.clientAuth=need;" +
      "ssl.quorum.keyStore.location=/q.p12;ssl.quorum.keyStore.password=x;ssl.quorum.keyStore.type=PKCS12;" +
      "ssl.quorum.trustStore.location=/t.p12;ssl.quorum.trustStore.password=x;ssl.quorum.trustStore.type=PKCS12;" +
      "ssl.quorum.clientAuth=need;4lw.commands.whitelist=*;dynamicConfigFile=members",
    files: { members: three },
  },
  "Confluent's image": {
    cfg: "clientPort=2181;dataDir=/var/lib/zookeeper/data;dataLogDir=/var/lib/zookeeper/log;tickTime=2000;" +
      `initLimit=5;syncLimit=2;${three};autopurge.snapRetainCount=3;autopurge.purgeInterval=24`,
    environment: { KAFKA_OPTS: "-Dzookeeper.4lw.commands.whitelist=*" },
  },
  "Kafka's zookeeper.properties": {
    cfg: "dataDir=/tmp/zookeeper;clientPort=2181;maxClientCnxns=0;admin.enableServer=false",
  },
  "Kafka's guide to SASL": {
    cfg: `${sample};authProvider.1=${sasl};requireClientAuthScheme=sasl;jaasLoginRenew=3600000`,
    unused: "requireClientAuthScheme, jaasLoginRenew",
  },
  "Cloudera Manager": {
    cfg:
      `${limits};dataDir=/var/lib/zookeeper;dataLogDir=/var/lib/zookeeper;clientPort=2181;maxClientCnxns=60;` +
      "minSessionTimeout=4000;maxSessionTimeout=60000;autopurge.purgeInterval=24;autopurge.snapRetainCount=5;" +
      `quorum.auth.enableSasl=false;quorum.cnxn.threads.size=20;admin.enableServer=false;admin.serverPort=5181;` +
      `leaderServes=yes;${three};4lw.commands.whitelist=conf, cons, mntr, ruok`,
  },
  "Cloudera Manager with Kerberos": {
    cfg: `${sample};${three};authProvider.1=${sasl};kerberos.removeHostFromPrincipal=true;` +
      "kerberos.removeRealmFromPrincipal=true;quorum.auth.enableSasl=true;quorum.auth.learnerRequireSasl=true",
    refused: ["quorum.auth.enableSasl"],
  },
  "Ambari": {
    cfg: `tickTime=3000;initLimit=10;syncLimit=5;dataDir=/hadoop/zookeeper;clientPort=2181;` +
      `autopurge.purgeInterval=24;autopurge.snapRetainCount=30;admin.enableServer=false;${three}`,
    files: {
      "java.env": 'export SERVER_JVMFLAGS="-Xmx1024m -Djava.security.auth.login.config=/etc/jaas.conf"',
      "/etc/jaas.conf": "Client { Krb5LoginModule required; };",
    },
  },
  "MapR": {
    cfg:
      `tickTime=2000;initLimit=20;syncLimit=10;dataDir=/opt/mapr/zkdata;clientPort=5181;maxClientCnxns=1000;` +
      `autopurge.purgeInterval=24;superUser=mapr;readUser=anyone;mapr.cldbkeyfile.location=/opt/cldb.key;` +
      "mapr.usemaprserverticket=true;authMech=SIMPLE-SECURITY",
    unused: "superUser",
    unknown: "readUser, mapr.cldbkeyfile.location, mapr.usemaprserverticket, authMech",
  },
  "Debian's package": { cfg: `${sample};leaderServes=yes;snapCount=1000;preAllocSize=65536` },
  "Debian's package, with a request trace": { cfg: `${sample};traceFile=requests.log`, unused: "traceFile" },
  "Solr's guide": {
    cfg:
      `${sample};${three};autopurge.snapRetainCount=3;autopurge.purgeInterval=1;4lw.commands.whitelist=mntr,conf,ruok`,
    files: {
      "zookeeper-env.sh": 'SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Djute.maxbuffer=0x9fffff"\nZOO_LOG_DIR=/logs\n',
    },
  },
  "ClickHouse's guide": {
    cfg:
      "tickTime=2000;initLimit=300;syncLimit=10;maxClientCnxns=2000;maxSessionTimeout=60000000;dataDir=/data;" +
      "dataLogDir=/logs;autopurge.snapRetainCount=10;autopurge.purgeInterval=1;preAllocSize=131072;snapCount=3000000;" +
      "leaderServes=yes;standaloneEnabled=false;clientPort=2181;dynamicConfigFile=members",
    files: { members: three },
  },
  "the Kubernetes tutorial": {
    cfg: `clientPort=2181;dataDir=/data;dataLogDir=/log;${limits};maxClientCnxns=60;minSessionTimeout=4000;` +
      `maxSessionTimeout=40000;autopurge.snapRetainCount=3;autopurge.purgeInteval=12;${three}`,
    unknown: "autopurge.purgeInteval (autopurge.purgeInterval?)",
  },
  "Pravega's operator": {
    cfg:
      "4lw.commands.whitelist=cons, envi, conf, crst, srvr, stat, mntr, ruok;dataDir=/data;standaloneEnabled=false;" +
      `reconfigEnabled=true;skipACL=yes;${prometheus};metricsProvider.httpPort=7000;metricsProvider.exportJvmInfo=true;` +
      `initLimit=10;syncLimit=2;tickTime=2000;globalOutstandingLimit=1000;preAllocSize=65536;snapCount=10000;` +
      "commitLogCount=500;snapSizeLimitInKb=4194304;maxCnxns=0;maxClientCnxns=60;minSessionTimeout=4000;" +
      "maxSessionTimeout=40000;autopurge.snapRetainCount=3;autopurge.purgeInterval=1;quorumListenOnAllIPs=false;" +
      "admin.serverPort=8080;dynamicConfigFile=members",
    files: { members: three.replaceAll(/(3888)/g, "$1:participant\\;0.0.0.0:2181") },
  },
  "Pulsar's zookeeper.conf": {
    cfg:
      `tickTime=2000;initLimit=10;syncLimit=5;dataDir=data/zookeeper;clientPort=2181;admin.enableServer=true;` +
      `admin.serverPort=9990;autopurge.snapRetainCount=3;autopurge.purgeInterval=1;forceSync=yes;sslQuorum=false;` +
      `portUnification=false;${prometheus};metricsProvider.httpPort=8000`,
  },
  "a manifest that skips ACLs by a word that Apache does not know": { cfg: `${sample};skipACL=true` },
  "NiFi's embedded server": {
    cfg: `${limits};dataDir=./state/zookeeper;autopurge.purgeInterval=24;autopurge.snapRetainCount=30;` +
      "server.1=localhost:2888:3888\\;2181",
  },
  "NiFi's embedded server with TLS": {
    cfg:
      `${limits};dataDir=./state/zookeeper;secureClientPort=2281;authProvider.x509=org.apache.zookeeper.server.` +
      "auth.X509AuthenticationProvider;serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
    refused: ["secureClientPort"],
  },
  "Flink's conf/zoo.cfg": {
    cfg:
      "tickTime=2000;initLimit=10;syncLimit=5;dataDir=/tmp/zk;clientPort=2181;server.1=localhost:2888:3888",
  },
  "Hadoop's guide to high availability": { cfg: `${sample};${three}` },
  "HBase's guide": {
    cfg: `${sample};${three};maxClientCnxns=300;authProvider.1=${sasl};kerberos.removeHostFromPrincipal=true`,
  },
  "Storm's guide": { cfg: `${sample};autopurge.purgeInterval=24;autopurge.snapRetainCount=5` },
  "Druid's quickstart": {
    cfg:
      "tickTime=2000;dataDir=var/zk;clientPort=2181;initLimit=5;syncLimit=2;autopurge.snapRetainCount=5;autopurge.purgeInterval=1",
  },
  "Mesos and Exhibitor": {
    cfg:
      `dataDir=/var/lib/dcos/exhibitor/zookeeper/snapshot;dataLogDir=/var/lib/dcos/exhibitor/zookeeper/transactions;` +
      `clientPort=2181;${limits};snapCount=100000;fsync.warningthresholdms=1000;electionAlg=3;cnxTimeout=5000;${three}`,
  },
  "an Exhibitor from the days of 3.4": { cfg: `${sample};electionAlg=0`, refused: ["electionAlg"] },
  "Accumulo's guide": { cfg: `${sample};maxClientCnxns=250` },
  "BookKeeper's local server": { cfg: `${sample};syncEnabled=true;localSessionsEnabled=true;${three}` },
  "Twitter's observers": {
    cfg: `${sample};${three};server.4=zk4:2888:3888:observer;peerType=participant;observerMasterPort=2191;` +
      "observer.reconnectDelayMs=10000",
    unused: "observerMasterPort",
  },
  "LinkedIn's throttling": {
    cfg:
      `${sample};connection_throttle_tokens=50;request_throttle_max_requests=20000;request_throttle_drop_stale=true`,
    unused: "connection_throttle_tokens, request_throttle_max_requests",
  },
  "Stackable's operator": {
    cfg: `${sample};${three};client.portUnification=true;ssl.clientAuth=need;sslQuorum=true;${prometheus}`,
    refused: ["sslQuorum", "client.portUnification"],
  },
  "a guide to Windows": {
    cfg: "tickTime=2000;dataDir=C:\\zookeeper\\data;clientPort=2181",
    refused: ["dataDir"],
  },
  "an Ansible template, not rendered": {
    cfg: "dataDir={{ zookeeper_data_dir }};clientPort=2181",
    refused: ["dataDir"],
  },
  "Puppet's module": {
    cfg:
      `${sample};forceSync=yes;leaderElectionPort=3888;globalOutstandingLimit=1000;maxClientCnxns=10;skipACL=no;` +
      "4lw.commands.whitelist=*",
    unknown: "leaderElectionPort",
  },
  "Chef's cookbook": {
    cfg: `${sample};autopurge.purgeinterval=1`,
    unknown: "autopurge.purgeinterval (autopurge.purgeInterval?)",
  },
  "AWS EMR": {
    cfg:
      `${sample};${three};4lw.commands.whitelist=*;admin.serverPort=8081;zookeeper.extendedTypesEnabled=true`,
  },
  "an upgrade from 3.4": { cfg: `${sample};snapshot.trust.empty=true` },
  "tuned threads": {
    cfg: `${sample};nio.numSelectorThreads=4;nio.numWorkerThreads=32;commitProcessor.numWorkerThreads=8`,
    unused: "nio.numSelectorThreads, nio.numWorkerThreads, commitProcessor.numWorkerThreads",
  },
  "an audit by compliance": {
    cfg: `${sample};audit.enable=true;fips-mode=true;enforce.auth.enabled=true;enforce.auth.schemes=sasl`,
    refused: ["enforce.auth.schemes"],
  },
};

const lines = (text: string) => text.replaceAll(/(?<!\\);/g, "\n").replaceAll("\\;", ";");

for (const [name, { cfg, files = {}, environment, unused, unknown, refused }] of Object.entries(samples)) {
  test(name, () => {
    const input = {
      cfg: lines(cfg),
      files: Object.fromEntries(
        Object.entries(files).map(([path, text]) => [path, path === "members" ? lines(text) : text]),
      ),
      environment,
      serverId: 1,
    };
    if (refused !== undefined) {
      const keys = refusal(input).split("\n").map((line) => /^[^ ]+: ([^=]+)=/.exec(line)?.[1]);
      return expect(keys).toEqual(refused);
    }
    const { notices } = load(input);
    const keysOf = (message: string) =>
      notices.find((notice) => notice.message.includes(message))?.fields.keys;
    expect(keysOf("no effect in Zoon")).toBe(unused!);
    expect(keysOf("not keys")).toBe(unknown!);
  });
}

test("the zoo.cfg of the Debian package needs no more lines once its three servers are uncommented", async () => {
  const text = await Bun.file(new URL("../../../packaging/debian/zoo.cfg", import.meta.url)).text();
  const { config } = load({
    cfg: text.replaceAll(/^#server/gm, "server"),
    files: { "/var/lib/zoon/myid": "2" },
  });
  expect([config.serverId, config.ensemble?.membership.servers.length]).toEqual([2, 3]);
});
