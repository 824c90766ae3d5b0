#!/bin/sh
# Installs zoon {{version}} for Linux or macOS: downloads one file, checks its SHA-256 sum and copies it into
# a directory. It also installs the manual page, a sample configuration, and completion for Bash, Zsh and
# fish.
#
#   curl -fsSL {{url}}/install.sh | sh
#   curl -fsSL {{url}}/install.sh | sh -s -- --uninstall
#
# ZOON_DIR  where to install; default: /usr/local/bin, or ~/.local/bin if that cannot be written
# ZOON_URL  where the files of this release are; default: {{url}}
set -eu

fail() {
  echo "install.sh: $*" >&2
  exit 1
}

has() {
  command -v "$1" >/dev/null 2>&1
}

platform() {
  case "$(uname -s)" in
    Linux) system=linux ;;
    Darwin) system=macos ;;
    *) fail "there is no zoon for $(uname -s) here; see {{url}} for all files" ;;
  esac
  case "$(uname -m)" in
    x86_64 | amd64) machine=x64 ;;
    aarch64 | arm64) machine=arm64 ;;
    *) fail "there is no zoon for processors of the kind $(uname -m)" ;;
  esac
  libc=
  if [ "$system" = linux ] && has_musl; then
    libc=-musl
    ls /usr/lib/libstdc++.so.6 >/dev/null 2>&1 || fail 'zoon needs libstdc++: run "apk add libstdc++" and try again'
  fi
  echo "$system-$machine$libc"
}

# Alpine and others have musl instead of glibc. If both are there, this system's own programs tell which one
# is its own.
has_musl() {
  ls /lib/ld-musl-* >/dev/null 2>&1 || return 1
  ! ls /lib*/ld-linux-* >/dev/null 2>&1 || grep -q ld-musl /proc/self/maps
}

expected_sum() {
  case "$1" in
    linux-x64) echo {{sha256:linux-x64}} ;;
    linux-x64-musl) echo {{sha256:linux-x64-musl}} ;;
    linux-arm64) echo {{sha256:linux-arm64}} ;;
    linux-arm64-musl) echo {{sha256:linux-arm64-musl}} ;;
    macos-x64) echo {{sha256:macos-x64}} ;;
    macos-arm64) echo {{sha256:macos-arm64}} ;;
    *) fail "this release has no file for $1; see {{url}}" ;;
  esac
}

sum_of() {
  if has sha256sum; then sha256sum "$1"
  elif has shasum; then shasum -a 256 "$1"
  elif has openssl; then openssl dgst -sha256 -r "$1"
  else fail "nothing can check the sum of the download: install sha256sum, shasum or openssl"; fi | cut -d' ' -f1
}

download() {
  # "file://$PWD" is a plain path, in which curl would refuse a space. An encoded one is left to curl.
  path=${1#file://}
  if [ "$path" != "$1" ] && [ -f "$path" ]; then cp "$path" "$2"
  elif has curl; then curl -fsSL "$1" -o "$2"
  elif has wget; then wget -q "$1" -O "$2"
  else fail "nothing can download files: install curl or wget"; fi
}

# Where the files beside the program go: /usr/local/share for /usr/local/bin, and else among the user's own.
share_of() {
  case "$1" in
    /bin) echo /usr/share ;;
    */bin) echo "${1%/bin}/share" ;;
    *) echo "${XDG_DATA_HOME:-$HOME/.local/share}" ;;
  esac
}

manual=man/man1/zoon.1
notices=doc/zoon/NOTICES.txt
sample=doc/zoon/zoo_sample.cfg
for_bash=bash-completion/completions/zoon
for_zsh=zsh/site-functions/_zoon
for_fish=fish/vendor_completions.d/zoon.fish

# Writes what a command prints to a file below $share. The program works without these files, so a failure is
# only told.
put() {
  file=$share/$1
  shift
  { mkdir -p "${file%/*}" && "$@" >"$file" && chmod 644 "$file"; } 2>/dev/null || {
    echo "install.sh: cannot write $file" >&2
    return 1
  }
}

install_others() {
  share=$(share_of "$directory")
  put $notices cat "$temporary/NOTICES.txt" &&
    put $sample cat "$temporary/zoo_sample.cfg" &&
    put $manual cat "$temporary/zoon.1" &&
    put $for_bash "$directory/zoon" completion bash &&
    put $for_zsh "$directory/zoon" completion zsh &&
    put $for_fish "$directory/zoon" completion fish || return 0
  echo "Installed the manual page and completion in $share, and a sample configuration as $share/$sample"
  case "${SHELL:-}" in
    */bash) echo "If Tab completes nothing in a new shell, add to ~/.bashrc:  . \"$share/$for_bash\"" ;;
    */zsh) echo "If Tab completes nothing in a new shell, add to ~/.zshrc, before compinit:  fpath+=(\"$share/${for_zsh%/*}\")" ;;
  esac
}

uninstall() {
  directory=$(default_directory)
  [ -n "${ZOON_DIR:-}" ] || [ -e "$directory/zoon" ] || directory=$HOME/.local/bin
  [ -e "$directory/zoon" ] || fail "there is no $directory/zoon: set ZOON_DIR to its directory, or run this as the user who installed it"
  share=$(share_of "$directory")
  for file in "$share/$manual" "$share/$notices" "$share/$sample" "$share/$for_bash" "$share/$for_zsh" "$share/$for_fish" "$directory/zoon"; do
    [ -e "$file" ] || continue
    rm -f "$file" || fail "cannot remove $file"
    echo "Removed $file"
  done
  rmdir "$share/${notices%/*}" 2>/dev/null || true
}

default_directory() {
  if [ -n "${ZOON_DIR:-}" ]; then echo "${ZOON_DIR%/}"
  elif [ -w /usr/local/bin ]; then echo /usr/local/bin
  else echo "$HOME/.local/bin"; fi
}

install() {
  target=$(platform)
  expected=$(expected_sum "$target")
  url=${ZOON_URL:-{{url}}}/zoon-{{version}}-$target.tar.gz
  directory=$(default_directory)
  mkdir -p "$directory" || fail "cannot make $directory: set ZOON_DIR to a directory that you may write"

  temporary=$(mktemp -d)
  trap 'rm -rf "$temporary"' EXIT
  echo "Downloading $url"
  download "$url" "$temporary/zoon.tar.gz" || fail "$url cannot be downloaded"
  actual=$(sum_of "$temporary/zoon.tar.gz")
  [ "$actual" = "$expected" ] || fail "the download has the SHA-256 sum $actual instead of $expected: nothing was installed"
  tar -xzf "$temporary/zoon.tar.gz" -C "$temporary"
  # Renamed, not overwritten: a server may run this file.
  cp "$temporary/zoon" "$directory/.zoon.new" || fail "cannot write to $directory: set ZOON_DIR to another directory"
  chmod 755 "$directory/.zoon.new"
  if ! "$directory/.zoon.new" --version; then
    rm -f "$directory/.zoon.new"
    case "$target" in
      *-musl) fail "the program does not run here, and was not installed: it may need a newer Alpine" ;;
      *) fail "the program does not run here, and was not installed" ;;
    esac
  fi
  mv "$directory/.zoon.new" "$directory/zoon"
  echo "Installed $directory/zoon"
  install_others
  case ":$PATH:" in
    *":$directory:"*) ;;
    *) echo "Add it to your PATH:  export PATH=\"$directory:\$PATH\"" ;;
  esac
  echo "Three servers on this machine:  zoon ensemble"
}

case "$*" in
  "") install ;;
  --uninstall) uninstall ;;
  *) fail "the only option is --uninstall" ;;
esac
