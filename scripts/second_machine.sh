#!/usr/bin/env bash
# Tries the last commit on a machine that has none of this one's programs and habits: a new minimal Debian 13
# with the newest Node and npm, Docker's hosts file, and an ordinary user. The path of each clone has a space,
# an accent, the names of our own folders, and characters that a pattern or a URL would read.
set -euo pipefail
umask 022

usage="Usage: sudo bash scripts/second_machine.sh [STEP…]

Needs Debian or Ubuntu with mmdebstrap, npm and git, and free ports 2181 to 2183. The default is all steps.

  start      \"npm start\" and the installs of the README and the guide, as the ordinary user
  test       \"npm test\" as that user, in a copy without .git and without git. It has only 127.0.0.1,
             a TMPDIR with noexec, and a wrong value in each variable of docs/reference/environment.md
  release    \"npm run release\" as that user, and a try of its files
  workflow   \".ci/install\" and the tests that depend on the machine's programs, as root.
             The tests get the same wrong variables
  COMMAND    any other text is a command for root, in a clone

MACHINE=DIRECTORY keeps the machine there, for the next run. NODE=26 chooses another Node."

# The steps. They run on the second machine, in a new clone.

# Prints the current directory as a URL.
url_here() {
  node --print 'url.pathToFileURL(process.cwd()).href'
}

# Runs a command with the variables of a user who has other habits, and servers of their own.
with_wrong_variables() {
  local settings
  # The tests need the three variables that are left out.
  mapfile -t settings < <(grep -oE '`[A-Z_][A-Z0-9_]+(…)?[`=]' docs/reference/environment.md |
    sed -E 's/…/X/; s/^`(.*).$/\1=wrong/' | grep -vE '^(PATH|HOME|TMPDIR)=')
  env "${settings[@]}" FORCE_COLOR=1 NODE_ENV=production TZ=Asia/Kathmandu LC_ALL=POSIX "$@"
}

start() {
  NODE_ENV=production npm_config_omit=optional FORCE_COLOR=1 ZOON_SERVER=wrong ZOON_AUTH=wrong \
    SERVER_JVMFLAGS=-Dzookeeper.sessionRequireClientSASLAuth=true setsid npm start &
  local ensemble=$!
  timeout 900 sh -c "until dist/zoon health --ready -s 2181 2>/dev/null; do kill -0 $ensemble || exit; sleep 1; done"

  install -D dist/zoon ~/.local/bin/zoon
  echo "set -p /config/colour blue" | ~/.local/bin/zoon shell
  ~/.local/bin/zoon status -s localhost:2181,localhost:2182,localhost:2183

  npm pack --silent --ignore-scripts=false
  npm install --prefix ../my-app ./zoon-*.tgz
  awk '/^```/ { isCode = $0 == "```ts"; next } isCode' README.md >../my-app/main.mjs
  node ../my-app/main.mjs

  local from_git
  from_git=$(grep -o 'npm install .*git+' docs/guide/client.md)$(url_here)
  mkdir ../git-app
  (cd ../git-app && $from_git && cp ../my-app/main.mjs . && node main.mjs && npx zoon --version)

  kill -INT -- -$ensemble
  wait $ensemble || true
}

test_without_git() {
  rm -rf .git
  mkdir ../bin
  ln -sf /usr/bin/* ../bin
  ln -sf /usr/local/bin/* ../bin
  rm ../bin/git*
  PATH=$(realpath ../bin) TMPDIR=/mnt with_wrong_variables npm test
}

release() {
  npm run release -- --url "$(url_here)/dist/release"
  cd dist/release
  sha256sum --check --quiet SHA256SUMS
  sh install.sh
  ~/.local/bin/zoon ensemble -- zoon shell ls /
}

try_release_as_root() {
  dpkg --install dist/release/zoon_*_"$(dpkg --print-architecture)".deb
  /usr/bin/zoon --version
  dpkg --purge zoon
  IMAGE_FILE=$(realpath dist/release/zoon-*-image-"$(dpkg --print-architecture)".tar) \
    node_modules/.bin/bun test ./test/interop/image_test.ts
}

# The machine.

make_machine() {
  # This machine's settings for downloads: its mirror, proxy, certificates and name servers.
  local mirror
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  mmdebstrap --mode=root --variant=minbase --include=ca-certificates,git,libatomic1 \
    --aptopt="$(apt-config dump --no-empty Acquire | grep -E '^Acquire::(https?::|Check-)' || echo '#')" \
    --dpkgopt=force-unsafe-io trixie "$machine" ${mirror:+"$mirror"}
  cp -rL /usr/local/share/ca-certificates "$machine/usr/local/share/"
  for file in /etc/resolv.conf /etc/pip.conf /root/.m2/settings.xml /root/.config/go/env; do
    [[ ! -e $file ]] || install -D -m 644 $file "$machine$file"
  done
  printf '%s\t%s\n' 127.0.0.1 localhost ::1 "localhost ip6-localhost ip6-loopback" fe00::0 ip6-localnet \
    ff00::0 ip6-mcastprefix ff02::1 ip6-allnodes ff02::2 ip6-allrouters 127.0.1.1 second >"$machine/etc/hosts"
  # Packages must start no services.
  install -m 755 <(printf '#!/bin/sh\nexit 101\n') "$machine/usr/sbin/policy-rc.d"

  # The npm package "node" takes its executable from this package.
  local version
  version=$(npm view --json "node@${NODE:-latest}" version | grep -Eo '[0-9]+\.[0-9]+\.[0-9]+' | sort -V | tail -n 1)
  unpack "node-linux-$(node --print process.arch)@$version" /usr/local
  unpack npm@latest /usr/local/lib/node_modules/npm
  for name in npm npx; do ln -s ../lib/node_modules/npm/bin/$name-cli.js "$machine/usr/local/bin/$name"; done
  enter root "update-ca-certificates && useradd --create-home --shell /bin/bash user"
}

# unpack PACKAGE DIRECTORY
unpack() {
  mkdir -p "$machine$2"
  local file
  file=$machine/tmp/$(cd "$machine/tmp" && npm pack --silent "$1")
  tar --extract --file "$file" --directory "$machine$2" --strip-components 1 --no-same-owner
  rm "$file"
}

# enter USER SCRIPT [--net]: runs a script on the machine. Its mounts and processes end with it. With --net
# it has only 127.0.0.1. In /mnt no program may run.
enter() {
  local settings
  mapfile -t settings < <(env | grep -iE '^(https?|no)_proxy=')
  # pivot_root, since the kernel allows no user namespace under chroot. The shell stays as process 1.
  unshare --mount --uts --pid --kill-child ${3-} bash -euc '
    [[ -z $2 ]] || { echo 1 >/proc/sys/net/ipv6/conf/lo/disable_ipv6 && ip link set dev lo up; }
    hostname second
    mount --bind "$1" "$1" && cd "$1" && shift 2
    mount -t proc proc proc && mount --rbind /sys sys && mount --rbind /dev dev
    pivot_root . mnt && hash -r && PATH=/usr/sbin:/usr/bin && umount --lazy /mnt
    mount -t tmpfs -o noexec tmpfs /mnt
    "$@"; exit' - "$machine" "${3-}" \
    setpriv --reuid "$1" --regid "$1" --init-groups --reset-env \
    env "${settings[@]}" npm_config_registry="$registry" DEBIAN_FRONTEND=noninteractive LANG=C.UTF-8 \
    {NODE_EXTRA_CA_CERTS,PIP_CERT,SSL_CERT_FILE}=/etc/ssl/certs/ca-certificates.crt \
    bash -euo pipefail -c "cd; $2" </dev/null
}

# in_clone USER SCRIPT [--net]
in_clone() {
  enter "$1" "$(declare -f url_here with_wrong_variables start test_without_git release try_release_as_root)
    cd ${clone@Q}; set -x; $2" "${3-}"
}

# make_clone USER
make_clone() {
  local folder
  folder="/home/user/józef [projects] {a,b} (c)+ #1 %20 $1-$(date +%s)"
  clone=$folder/src/cli/test/kit/zoon
  git -c advice.detachedHead=false -c safe.directory='*' clone --quiet --no-local "$root" "$machine$clone"
  enter root "chown -R $1: ${folder@Q}"
}

run_step() {
  case $1 in
    start) make_clone user && in_clone user start ;;
    test) make_clone user && in_clone user "npm ci" && in_clone user test_without_git --net ;;
    release)
      enter root "apt-get update && apt-get install -y --no-install-recommends \
        adduser buildah curl iproute2 mmdebstrap netavark qemu-user-static uidmap" >/dev/null &&
        make_clone user && in_clone user release && in_clone root try_release_as_root
      ;;
    workflow)
      # The other interop tests need Apache 3.8, and Debian 13 has 3.9. Only they need the newest compilers.
      enter root "apt-get update && apt-get install -y --no-install-recommends gcc" >/dev/null && make_clone root &&
        in_clone root "bash .ci/install || [[ \$? -eq 2 ]]; with_wrong_variables npm test -- e2e test/interop/toolchains_test.ts"
      ;;
    *) make_clone root && in_clone root "$1" ;;
  esac
}

if [[ $EUID -ne 0 || ${1-} == -* ]] || ! command -v mmdebstrap >/dev/null; then
  echo "$usage" >&2
  exit 2
fi
[[ $# -gt 0 ]] || set -- start test release workflow
root=$(realpath "$(dirname "$0")/..")
registry=$(npm config get registry)
if [[ -n ${MACHINE-} ]]; then
  machine=$(realpath "$MACHINE")
else
  machine=$(mktemp -d /var/tmp/zoon-machine.XXXXXX)
  trap 'rm -rf --one-file-system "$machine"' EXIT
fi
[[ -e $machine/home/user ]] || make_machine
enter user 'echo "Debian $(cat /etc/debian_version), Node $(node --version), npm $(npm --version)"'

results=()
for step; do
  began=$SECONDS
  if run_step "$step"; then result=ok; else result=FAILED; fi
  results+=("$(printf '%-7s %s (%d s)' $result "$step" $((SECONDS - began)))")
done
printf '%s\n' "${results[@]}"
[[ ${results[*]} != *FAILED* ]]
