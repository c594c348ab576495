#!/bin/sh
# This file is Starling with its own Node.js. An archive follows the script, which unpacks it into ~/.cache/starling/ at
# the first start. With `--unpack DIR` it unpacks into DIR, and runs nothing.
set -eu

# Two commands may start at the same time, so a directory gets its name only when it is whole.
unpack() {
  [ ! -d "$1" ] || return 0
  mkdir -p "$(dirname "$1")"
  draft=$(mktemp -d "$1.XXXXXX")
  trap 'rm -rf "$draft"' EXIT
  tail -n '+@FIRST_LINE@' "$0" | tar -xzpof - -C "$draft"
  # The loader exits with 127, and names the library that is missing.
  refusal=$("$draft/bin/node" --version 2>&1) || [ $? != 127 ] || {
    echo "Starling needs glibc, libstdc++ and libatomic (libatomic1 on Debian): $refusal" >&2
    exit 1
  }
  mv -T "$draft" "$1" 2>/dev/null || [ -d "$1" ]
  rm -rf "$draft"
}

if [ "$(uname -s)" != Linux ]; then
  echo 'Starling agents need Linux: use a Linux machine, or the container image starling:VERSION, which scripts/release.ts builds (see docs/operations/install.md).' >&2
  exit 1
fi
if [ "${1:-}" = --unpack ]; then
  unpack "${2:?name the directory to unpack into}"
  exit
fi
home=${XDG_CACHE_HOME:-${HOME:?set HOME or XDG_CACHE_HOME}/.cache}/starling/@NAME@
unpack "$home"
exec "$home/bin/starling" "$@"
