#!/usr/bin/env bash
# Builds the Dockerfile with buildah, and writes the image to a file for "docker load".
#
# It needs no container engine, no image registry and no root. A new minimal Debian stands in for the base
# image, and EXECUTABLE for the stage that compiles.
set -euo pipefail
umask 022

fail() {
  echo "$1" >&2
  exit 1
}

[[ $# -eq 3 ]] || fail "Usage: bash $0 amd64|arm64 EXECUTABLE FILE.tar"
architecture=$1 executable=$(realpath -e "$2") file=$(realpath "$3")
root=$(realpath "$(dirname "$0")/../..")
dockerfile=$root/packaging/container/Dockerfile
bun=$root/node_modules/bun/bin/bun.exe
for program in buildah mmdebstrap; do
  command -v $program >/dev/null || fail "The image needs $program: install the package of that name"
done

# Lets the programs of the other architecture run. The entry holds only inside this user namespace.
register_emulator() {
  local entry=/usr/lib/binfmt.d/$emulator.conf
  [[ -e $entry ]] || fail "The image for $architecture needs an emulator: install the package qemu-user-static"
  mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc ||
    fail "The image for $architecture needs Linux 6.7 or newer, or an emulator that the system has registered"
  cat "$entry" >/proc/sys/fs/binfmt_misc/register
}

emulator=
if [[ $architecture != "$(dpkg --print-architecture)" ]]; then
  [[ $architecture == arm64 ]] && emulator=qemu-aarch64 || emulator=qemu-x86_64
  [[ ! -e /proc/sys/fs/binfmt_misc/$emulator ]] || emulator=
fi
if [[ -z ${IN_USER_NAMESPACE-} && ($EUID -ne 0 || -n $emulator) ]]; then
  IN_USER_NAMESPACE=1 exec bash "$root/packaging/container/in_user_namespace.sh" bash "$0" "$@"
fi
[[ -z $emulator ]] || register_emulator

work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
# apt downloads as a user of its own.
chmod 755 "$work"
export BUILDAH_ISOLATION=chroot
buildah() { command buildah --storage-driver vfs --root "$work/storage" --runroot "$work/run" "$@"; }

# This machine's settings for downloads, such as a proxy, hold during the build. The image does not keep them.
apt-config dump --no-empty Acquire | grep -E '^Acquire::(https?::|Check-)' >"$work/apt.conf" || true

base_image=$(awk '$1 == "FROM" { name = $2 } END { print name }' "$dockerfile")
suite=${base_image#debian:}
# Without the hook, Debian 12 installs all of Perl to merge /usr.
mmdebstrap --mode=root --variant=minbase --architectures="$architecture" --skip=check/qemu \
  --hook-dir=/usr/share/mmdebstrap/hooks/merged-usr --aptopt="$work/apt.conf" --dpkgopt=force-unsafe-io \
  "${suite%-slim}" "$work/debian"
rm -f "$work"/debian/etc/{hostname,resolv.conf,apt/apt.conf.d/99mmdebstrap}
find "$work"/debian/usr/share/{doc,info,locale,man} ! -type d ! -name copyright ! -xtype d -delete
base=$(buildah from --arch "$architecture" scratch)
buildah add --quiet "$base" "$work/debian" /
buildah config --arch "$architecture" --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$base"
buildah commit --quiet --rm --format docker "$base" "docker.io/library/$base_image"

install -D "$executable" "$work/build/zoon/dist/zoon"
cp "$root/LICENSE" "$work/build/zoon/"
"$bun" "$root/packaging/notices.ts" >"$work/build/zoon/NOTICES.txt"
# buildah would split the Dockerfile's own path at a comma.
cp "$dockerfile" "$work/Dockerfile"
buildah build --pull-never --format docker --platform "linux/$architecture" --build-context "build=$work/build" \
  --volume "$work/apt.conf:/etc/apt/apt.conf.d/99machine:ro" --tag zoon --file "$work/Dockerfile" "$work/build"

# buildah's own archives have only one tag, and do not compress their layers.
buildah push --quiet --disable-compression=false zoon "dir:$work/image"
cd "$work/image"
"$bun" --eval '
  const { version } = require(process.argv[1]);
  const { config, layers } = require("./manifest.json");
  const [Config, ...Layers] = [config, ...layers].map(({ digest }) => digest.replace("sha256:", ""));
  await Bun.write("manifest.json", JSON.stringify([{ Config, Layers, RepoTags: [`zoon:${version}`, "zoon:latest"] }]));
' "$root/package.json"
tar --create --file "$file" --exclude version -- *
