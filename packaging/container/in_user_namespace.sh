#!/usr/bin/env bash
# Runs a command as root of a new user namespace, with a mount namespace of its own. Other users exist there,
# too. An emulator that the command registers holds only inside that namespace.
set -euo pipefail

if [[ $EUID -ne 0 ]]; then
  command -v newuidmap >/dev/null && exec buildah unshare "$@"
  echo "Without root this needs newuidmap: install the package uidmap" >&2
  exit 1
fi

# "buildah unshare" fails for root, who has no line in /etc/subuid. Only a process outside may map the users.
{
  while [[ /proc/$$/ns/user -ef /proc/self/ns/user ]]; do sleep 0.1; done
  echo "0 0 65536" | tee /proc/$$/gid_map /proc/$$/uid_map >/dev/null || kill $$
} &
# shellcheck disable=SC2016 # The inner shell expands them.
exec unshare --user --mount sh -c 'until [ "$(id -u)" = 0 ]; do sleep 0.1; done; exec "$@"' - "$@"
