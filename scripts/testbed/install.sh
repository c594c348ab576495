#!/bin/bash
# install.sh: installs what tests need of this machine: a Docker engine with a static busybox and iproute2, Chromium,
# nft, conntrack, WireGuard, tcpdump, and spin with a C compiler. current-docker.sh adds a second, current engine.
#
#   install.sh                        installs what is missing; it needs root and a Debian or Ubuntu package archive
#   install.sh check engine|browser   installs nothing
#
# If something is missing in the end, it says why in one line and ends with 1. It starts no service.
set -uo pipefail

# The busybox must be static, because the image that is made from it has no libraries.
has_engine() {
  local busybox
  busybox=$(command -v busybox) || return 1
  command -v dockerd >/dev/null && command -v ip >/dev/null && ! ldd "$busybox" >/dev/null 2>&1
}
has_browser() { command -v chromium >/dev/null; }
# Only root can use it.
has_firewall() { [ "$(id -u)" != 0 ] || { command -v nft && command -v conntrack; } >/dev/null; }
has_tunnel() { [ "$(id -u)" != 0 ] || { command -v wg && command -v wireguard-go && command -v tcpdump; } >/dev/null; }
has_spin() { command -v spin >/dev/null && command -v cc >/dev/null; }

refuse() {
  echo "$1" >&2
  exit 1
}

case "${1:-} ${2:-}" in
  "check engine")
    has_engine || refuse "no Docker engine: dockerd, ip or a static busybox is missing; scripts/testbed/install.sh installs them"
    exit 0
    ;;
  "check browser")
    has_browser || refuse "no browser: chromium is missing; scripts/testbed/install.sh installs it"
    exit 0
    ;;
esac

# Without it one long test is skipped.
[ "$(id -u)" != 0 ] || "$(dirname "$0")/current-docker.sh" >/dev/null

has_engine && has_browser && has_firewall && has_tunnel && has_spin && exit 0
has_engine && has_browser && [ "$(id -u)" != 0 ] && exit 0
[ "$(id -u)" = 0 ] || refuse "no Docker engine or no Chromium: they would have to be installed, and this is not root"
command -v apt-get >/dev/null || refuse "no Docker engine or no Chromium: there is no apt-get to install them"

log=$(mktemp)
trap 'rm -f "$log" "${policy:-}"' EXIT

# A newly installed service would start at once. This policy prevents it during the installation.
if [ ! -e /usr/sbin/policy-rc.d ]; then
  policy=/usr/sbin/policy-rc.d
  printf '#!/bin/sh\nexit 101\n' >"$policy"
  chmod +x "$policy"
fi

export DEBIAN_FRONTEND=noninteractive
bounded() { timeout "${limit_s:-300}" "$@" >>"$log" 2>&1 </dev/null; }
# Do not wait long for an archive that does not answer, but wait for another installation to end.
apt=(apt-get -qq -o Acquire::Retries=1 -o Acquire::http::Timeout=20 -o Acquire::https::Timeout=20
  -o DPkg::Lock::Timeout=120)
install() { limit_s=300 bounded "${apt[@]}" install -y --no-install-recommends "$@"; }

# If the update fails, the old list of packages may still do.
limit_s=60 bounded "${apt[@]}" update
# One without the other is of use, too.
has_engine || install docker.io busybox-static iproute2 || echo "no Docker engine: $(tail -n 1 "$log")" >&2
has_browser || install chromium || echo "no browser: $(tail -n 1 "$log")" >&2
has_firewall || install nftables conntrack || echo "no nft: $(tail -n 1 "$log")" >&2
has_tunnel || install wireguard-tools wireguard-go tcpdump || echo "no WireGuard: $(tail -n 1 "$log")" >&2
has_spin || install spin gcc libc6-dev || echo "no spin: $(tail -n 1 "$log")" >&2
has_engine && has_browser
