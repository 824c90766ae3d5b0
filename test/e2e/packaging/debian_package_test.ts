/** The Debian package's files, with a small script in the executable's place. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, test } from "bun:test";
import { scriptNames } from "../../../cli/setup/zk_scripts/names.ts";
import { buildDebianPackage } from "../../../packaging/debian/build.ts";
import { runProcessSync } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";

/** A package whose program is an empty script. */
async function buildSmallPackage(architecture: string): Promise<{ file: string; directory: string }> {
  const directory = makeTempDir();
  const executable = join(directory, "zoon");
  writeFileSync(executable, "#!/bin/sh\n");
  return { file: await buildDebianPackage(architecture, executable, directory), directory };
}

test.skipIf(Bun.which("dpkg-deb") === null)(
  "the Debian package has program, unit, configuration, links, manual page and completion",
  async () => {
    const { file, directory } = await buildSmallPackage("arm64");
    const dpkgDeb = (...args: string[]) => runProcessSync(["dpkg-deb", ...args]).out;
    expect(dpkgDeb("--field", file, "Package", "Architecture")).toBe("Package: zoon\nArchitecture: arm64\n");

    const tree = join(directory, "tree");
    dpkgDeb("--raw-extract", file, tree);
    const text = (name: string) => readFileSync(join(tree, name), "utf8");
    expect(text("usr/bin/zoon")).toBe("#!/bin/sh\n");
    expect(text("usr/lib/systemd/system/zoon.service")).toContain("ExecStart=/usr/bin/zoon server");
    expect(text("usr/share/zoon/zoo.cfg")).toContain("dataDir=/var/lib/zoon");
    expect(text("usr/share/zoon/zoo_sample.cfg")).toContain("clientPort=2181");
    // reconfig changes zoo.cfg, so dpkg must not compare it with the package's.
    expect(existsSync(join(tree, "DEBIAN/conffiles"))).toBe(false);
    const manual = gunzipSync(readFileSync(join(tree, "usr/share/man/man1/zoon.1.gz"))).toString();
    expect(manual).toContain(".SS zoon lock");
    expect(text("usr/share/bash-completion/completions/zoon")).toContain("complete --bash");
    for (const name of scriptNames) {
      expect(text(`usr/lib/zoon/bin/${name}`)).toEndWith(`exec /usr/bin/zoon --as-script ${name} "$@"\n`);
    }
  },
);

/**
 * Runs a shell script as root on a copy of this system without Debian's package zookeeper. The copy is
 * discarded when the script ends.
 */
function onSystemCopy(script: string) {
  const prepare = `
    mount -t tmpfs tmpfs /mnt
    mkdir /mnt/upper /mnt/work /mnt/system
    mount -t overlay overlay -o lowerdir=/,upperdir=/mnt/upper,workdir=/mnt/work /mnt/system
    mount --rbind /dev /mnt/system/dev
    cd /mnt/system
    rm -rf etc/zookeeper etc/alternatives/zookeeper-conf var/lib/dpkg/alternatives/zookeeper-conf
    rm -rf tmp/zookeeper var/lib/zoon var/lib/zookeeper usr/share/zookeeper var/lib/dpkg/info/zookeeper.*
    sed -i '/^Package: zookeeper$/,/^$/d' var/lib/dpkg/status
    # Otherwise each installation would index all manual pages of this machine.
    rm -f var/lib/man-db/auto-update
    exec chroot /mnt/system sh -ec "$0"`;
  const { code, out, err } = runProcessSync(["unshare", "--mount", "sh", "-ec", prepare, script], {
    env: { LC_ALL: "C", DEBIAN_FRONTEND: "noninteractive" },
  });
  return { code, output: out + err };
}

/** False where tests may not mount, or without Debian's tools. */
const canInstall = Bun.which("dpkg") !== null && Bun.which("adduser") !== null &&
  onSystemCopy("true").code === 0;
const installed = '(dpkg -i "$deb" </dev/null 2>&1)';

test.skipIf(!canInstall)(
  "an upgrade keeps a zoo.cfg that reconfig has changed, and asks nothing",
  async () => {
    const { file } = await buildSmallPackage(debianArchitecture());
    const { code, output } = onSystemCopy(`
    deb=${file}
    ${installed}
    echo dynamicConfigFile=zoo.cfg.dynamic.1 >> /etc/zookeeper/conf/zoo.cfg
    ${installed}
    tail -n 1 /etc/zookeeper/conf/zoo.cfg
    stat -c %U /etc/zookeeper/conf/zoo.cfg`);
    expect(output).toEndWith("dynamicConfigFile=zoo.cfg.dynamic.1\nzookeeper\n");
    expect(code).toBe(0);
  },
);

test.skipIf(!canInstall)("the package can be removed when systemctl fails", async () => {
  const { file } = await buildSmallPackage(debianArchitecture());
  const { code, output } = onSystemCopy(`
    deb=${file}
    mkdir -p /run/systemd/system
    rm -f /usr/bin/systemctl
    printf '#!/bin/sh\\necho systemctl "$@"\\nexit 1\\n' > /usr/bin/systemctl
    chmod 755 /usr/bin/systemctl
    ${installed}
    dpkg --purge zoon
    test ! -e /etc/zookeeper/conf_zoon`);
  expect(output).toContain("systemctl disable --now zoon.service");
  expect(code).toBe(0);
});

test.skipIf(!canInstall)(
  "the configuration of Debian's package zookeeper stays in use, with a warning about /tmp",
  async () => {
    const { file } = await buildSmallPackage(debianArchitecture());
    const { code, output } = onSystemCopy(`
    deb=${file}
    mkdir -p /etc/zookeeper/conf_example
    echo dataDir=/tmp/zookeeper > /etc/zookeeper/conf_example/zoo.cfg
    update-alternatives --install /etc/zookeeper/conf zookeeper-conf /etc/zookeeper/conf_example 5
    ${installed}
    readlink -f /etc/zookeeper/conf
    # What the removal of that package does:
    update-alternatives --remove-all zookeeper-conf
    dpkg-trigger --by-package=zookeeper /usr/share/zookeeper/bin
    dpkg --triggers-only --pending
    readlink -f /etc/zookeeper/conf
    cat /etc/zookeeper/conf/zoo.cfg`);
    expect(output).toContain("WARNING: /etc/zookeeper/conf/zoo.cfg says dataDir=/tmp/zookeeper");
    expect(output).toContain("\n/etc/zookeeper/conf_example\n");
    expect(output).toEndWith("\n/etc/zookeeper/conf_zoon\ndataDir=/tmp/zookeeper\n");
    expect(code).toBe(0);
  },
);

test.skipIf(!canInstall)(
  "Debian's package zookeeper does not replace the configuration of a server that is already running",
  async () => {
    const { file } = await buildSmallPackage(debianArchitecture());
    const { code, output } = onSystemCopy(`
    deb=${file}
    ${installed}
    mkdir -p /etc/zookeeper/conf_example
    update-alternatives --install /etc/zookeeper/conf zookeeper-conf /etc/zookeeper/conf_example 5
    readlink -f /etc/zookeeper/conf`);
    expect(output).toEndWith("/etc/zookeeper/conf_zoon\n");
    expect(code).toBe(0);
  },
);

/** Installs a stand-in for Debian's package zookeeper, with its effects on configuration, id and user. */
const installDebians = (dataDir: string) => `
    mkdir -p /stand-in/var/lib/zookeeper /stand-in/DEBIAN /stand-in/etc/zookeeper/conf_example /stand-in/usr/share/zookeeper/bin
    cd /stand-in
    echo dataDir=${dataDir} > etc/zookeeper/conf_example/zoo.cfg
    echo replace this text > etc/zookeeper/conf_example/myid
    ln -s /etc/zookeeper/conf/myid var/lib/zookeeper/myid
    touch usr/share/zookeeper/bin/zkServer.sh
    printf '/etc/zookeeper/conf_example/%s\\n' zoo.cfg myid > DEBIAN/conffiles
    printf 'Package: zookeeper\\nVersion: 9\\nArchitecture: all\\nMaintainer: a\\nDescription: a\\n' > DEBIAN/control
    script() { printf '#!/bin/sh\\n%s\\n' "$2" > DEBIAN/$1; chmod 755 DEBIAN/$1; }
    script postinst 'update-alternatives --install /etc/zookeeper/conf zookeeper-conf /etc/zookeeper/conf_example 5'
    script prerm 'update-alternatives --remove-all zookeeper-conf'
    script postrm '[ $1 != purge ] || { rm -rf /var/lib/zookeeper; userdel zookeeper; }'
    cd / && dpkg-deb --build stand-in >/dev/null && dpkg -i stand-in.deb >/dev/null`;

const onDebians = (action: string) => `dpkg ${action} --force-depends zookeeper >/dev/null 2>&1`;

test.skipIf(!canInstall)(
  "data, id and user outlive Debian's package zookeeper, if that comes later",
  async () => {
    const { file } = await buildSmallPackage(debianArchitecture());
    const { output } = onSystemCopy(`
    deb=${file}
    ${installed}
    echo 2 > /var/lib/zoon/myid
    ${installDebians("/tmp/zookeeper")}
    ${onDebians("--remove")}
    ${onDebians("--purge")}
    grep ^dataDir /etc/zookeeper/conf/zoo.cfg; cat /var/lib/zoon/myid; stat -c '%U %a' /var/lib/zoon`);
    expect(output).toEndWith("dataDir=/var/lib/zoon\n2\nzookeeper 750\n");
  },
);

test.skipIf(!canInstall).each([
  ["after", `${installed}\n${installDebians("/tmp/zookeeper")}`, "/var/lib/zookeeper"],
  ["before", `${installDebians("/tmp/zookeeper")}\n${installed}`, "/var/lib/zookeeper"],
  ["before", `${installDebians("/tmp/zookeeper")}\n${installed}`, "/var/lib/zoon"],
])(
  "an id that is written to conf/myid later counts, if Debian's package came %s ours (%#)",
  async (_, script, dataDir) => {
    const { file } = await buildSmallPackage(debianArchitecture());
    const { output } = onSystemCopy(`
    deb=${file}
    ${script}
    echo dataDir=${dataDir} > /etc/zookeeper/conf/zoo.cfg
    echo 7 > /etc/zookeeper/conf/myid
    cat ${dataDir}/myid`);
    expect(output).toEndWith("\n7\n");
  },
);

test.skipIf(!canInstall)(
  "data that an earlier installation has left in /var/lib/zookeeper stays in use",
  async () => {
    const { file } = await buildSmallPackage(debianArchitecture());
    const { output } = onSystemCopy(`
    deb=${file}
    mkdir -p /var/lib/zookeeper/version-2
    ${installed}
    grep ^dataDir /etc/zookeeper/conf/zoo.cfg`);
    expect(output).toEndWith("dataDir=/var/lib/zookeeper\n");
  },
);

describe.skipIf(!canInstall)("beside Debian's package zookeeper", () => {
  async function run(script: string, dataDir = "/tmp/zookeeper") {
    const { file } = await buildSmallPackage(debianArchitecture());
    const { code, output } = onSystemCopy(`deb=${file}\n${installDebians(dataDir)}\n${script}`);
    expect(code, output).toBe(0);
    return output;
  }
  const show = "cat /etc/zookeeper/conf/zoo.cfg";

  test.each(["/tmp/zookeeper", "/var/lib/zookeeper"])(
    "a first installation replaces %s by /var/lib/zoon, which outlives a purge of that package",
    async (dataDir) => {
      const script = `${installed}; ${show}; cat /etc/zookeeper/conf_example/zoo.cfg
      ${onDebians("--purge")}; ${show}; stat -c '%U %a' /var/lib/zoon`;
      const output = await run(script, dataDir);
      expect(output).toEndWith(
        `dataDir=/var/lib/zoon\ndataDir=${dataDir}\ndataDir=/var/lib/zoon\nzookeeper 750\n`,
      );
      expect(output).not.toContain("WARNING");
    },
  );

  const [remove, unpack] = [onDebians("--remove"), "dpkg -i /stand-in.deb >/dev/null"];
  const writeId = "echo 2 > /etc/zookeeper/conf/myid";
  test.each([
    ["its removal", `${writeId}; ${installed}; ${remove}`],
    ["its removal before our installation", `${writeId}; ${remove}; ${installed}`],
    ["its removal, and its next installation", `${writeId}; ${installed}; ${remove}; ${unpack}`],
    ["its upgrade", `${installed}; rm /var/lib/zookeeper/myid; echo 2 > /var/lib/zookeeper/myid; ${unpack}`],
    [
      "our removal",
      `${writeId}; ${installed}; ${unpack}; dpkg --remove zoon 2>&1; test -z "$(dpkg-divert --list zoon)"`,
    ],
  ])("a member keeps its id through %s", async (_, script) => {
    const output = await run(
      `mkdir /var/lib/zookeeper/version-2; ${script}; ${show} /var/lib/zookeeper/myid`,
      "/var/lib/zookeeper",
    );
    expect(output).toEndWith("dataDir=/var/lib/zookeeper\n2\n");
  });

  test("an id in /var/lib/zoon outlives our purge, as the data does", async () => {
    const script =
      `${installed}; echo 2 > /var/lib/zoon/myid; dpkg --purge zoon 2>&1; cat /var/lib/zoon/myid`;
    expect(await run(script)).toEndWith("\n2\n");
  });

  const addAlternative = `mkdir -p /var/lib/zookeeper/version-2 "/srv/zk conf"
    echo dataDir=/var/lib/zookeeper > "/srv/zk conf/zoo.cfg"
    update-alternatives --install /etc/zookeeper/conf zookeeper-conf "/srv/zk conf" 50; ${writeId}`;
  test.each([
    ["its removal", remove],
    ["its removal, and its next installation", `${remove}; ${unpack}`],
    [
      "our removal, its removal, and our next installation",
      `dpkg --remove zoon 2>&1; ${remove}; ${installed}`,
    ],
  ])("the operator's own alternative stays in use through %s", async (_, script) => {
    const output = await run(`${addAlternative}; ${installed}; ${script}
    readlink -f /etc/zookeeper/conf; cat /var/lib/zookeeper/myid`);
    expect(output).toEndWith("\n/srv/zk conf\n2\n");
  });

  const dropAlternative = 'update-alternatives --remove zookeeper-conf "/srv/zk conf"';
  test.each([
    [
      "we had a configuration before it",
      `${installed}; ${addAlternative}; ${installed}; ${dropAlternative}; ${remove}`,
    ],
    [
      "that package was removed before it",
      `${remove}; ${addAlternative}; ${installed}; ${dropAlternative}; ${installed}`,
    ],
  ])("an alternative that the operator has dropped does not come back if %s", async (_, script) => {
    const output = await run(`${script}; readlink -f /etc/zookeeper/conf`);
    expect(output).toEndWith("\n/etc/zookeeper/conf_zoon\n");
  });

  test.each([
    ["zoo.cfg was edited", "sed -i '1i tickTime=1' /etc/zookeeper/conf/zoo.cfg", "/tmp/zookeeper"],
    ["/tmp has data", "mkdir /tmp/zookeeper", "/tmp/zookeeper"],
    [
      "this is an upgrade",
      `mkdir /tmp/zookeeper; ${installed} >/dev/null; rmdir /tmp/zookeeper`,
      "/tmp/zookeeper",
    ],
    ["/var/lib/zookeeper has data", "mkdir /var/lib/zookeeper/version-2", "/var/lib/zookeeper"],
    ["that package has another dataDir", "", "/srv/zookeeper"],
  ])("the configuration stays if %s", async (_, before, dataDir) => {
    const output = await run(`${before}\n${installed}; ${show}; test ! -e /var/lib/zoon`, dataDir);
    expect(output).toEndWith(`dataDir=${dataDir}\n`);
    expect(output.includes("cp -a /tmp/zookeeper/. /var/lib/zoon/")).toBe(dataDir === "/tmp/zookeeper");
  });

  test("after a removal, the next installation uses /var/lib/zoon again", async () => {
    const output = await run(`${installed}; dpkg --remove zoon >/dev/null 2>&1; ${installed}; ${show}`);
    expect(output).toEndWith("dataDir=/var/lib/zoon\n");
  });

  test("the advice copies nothing over the data in /var/lib/zoon", async () => {
    const output = await run(`mkdir -p /tmp/zookeeper /var/lib/zoon/version-2; ${installed}`);
    expect(output).toMatch(/cp -a \/tmp\/zookeeper\/\. \/var\/lib\/zoon-\d+\/\n/);
  });

  test("the advice stops Apache, too, before it copies", async () => {
    const output = await run(
      `mkdir -p /tmp/zookeeper /etc/init.d; touch /etc/init.d/zookeeper; ${installed}`,
    );
    expect(output).toContain(
      "  systemctl stop zoon\n  systemctl stop zookeeper\n  /usr/share/zookeeper/bin/zkServer.sh stop\n  cp -a",
    );
  });

  test("the advice moves the data", async () => {
    const output = await run(`mkdir -p /tmp/zookeeper/version-2
    ${installed} | grep '^  ' | grep -v -e systemctl -e zkServer | sh -e
    ${show}; ls /var/lib/zoon; stat -c '%U %a' /var/lib/zoon`);
    expect(output).toEndWith("dataDir=/var/lib/zoon\nversion-2\nzookeeper 750\n");
  });
});

function debianArchitecture(): string {
  return runProcessSync(["dpkg", "--print-architecture"]).out.trim();
}
