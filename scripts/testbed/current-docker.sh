#!/bin/bash
# current-docker.sh: unpacks Docker and containerd from Debian 14 into a directory, for tests. Needs root and Debian.
#
#   current-docker.sh         downloads them if they are missing
#   current-docker.sh path    downloads nothing, and prints the directory of the programs
#
# It installs no package, and keeps its package lists apart from the machine's. The engine uses the machine's runc.
# If there is no such engine in the end, it says why in one line and ends with 1.
set -uo pipefail

suite=forky
target=/var/cache/starling-tests/docker-$suite

refuse() {
  echo "no current Docker: $1" >&2
  exit 1
}
runs() { "$1/dockerd" --version && "$1/containerd" --version; } >/dev/null 2>&1

if [ -d "$target" ]; then
  runs "$target" || refuse "the programs in $target do not run on this machine"
  echo "$target"
  exit 0
fi
[ "${1:-}" != path ] || refuse "scripts/testbed/current-docker.sh downloads it"
[ "$(id -u)" = 0 ] || refuse "this is not root"
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
[ -e "$keyring" ] || refuse "this is not Debian"
# The machine's own mirror. This prints where apt would fetch its lists, so it works before the first update.
mirror=$(apt-get update --print-uris | sed -n "s|^'\([^']*/debian\)/dists/[^/]*/main/.*|\1|p" | head -n 1)
[ -n "$mirror" ] || refuse "apt has no Debian mirror"

mkdir -p "${target%/*}"
work=$(mktemp -d "$target.XXXXXX") || exit 1
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 1
mkdir -p lists/partial cache empty programs
touch status
echo "deb [signed-by=$keyring target=Packages] $mirror $suite main" >sources.list
apt() {
  timeout 120 apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::Etc::SourceParts=$work/empty" \
    -o "Dir::State::Lists=$work/lists" -o "Dir::State::status=$work/status" -o "Dir::Cache=$work/cache" \
    -o Acquire::Retries=1 -o Acquire::http::Timeout=20 "$@" >log 2>&1 </dev/null || refuse "$(tail -n 1 log)"
}
apt update
apt download docker.io containerd
for package in *.deb; do dpkg -x "$package" files || refuse "$package cannot be unpacked"; done
find files -type f \( -path '*bin/*' -o -path '*/libexec/*' \) -exec mv -t programs {} +
mv -T programs "$target"
runs "$target" || refuse "the programs in $target do not run on this machine"
echo "$target"
