#!/bin/sh
# Installs, upgrades or removes Starling on a machine with systemd. docs/operations/install.md explains it.
set -eu
usage='usage: sh install.sh [--from DIR|URL] [--format deb|rpm|run] [--unprivileged] [--no-start] [--downgrade] [--SETTING VALUE]...
       sh install.sh --firewall | --uninstall

--from          where the files of a release are (default: the directory of this script)
--format        which of them to install (default: deb or rpm where the machine uses them, and otherwise run)
--unprivileged  run the agent as the user starling, without limits for processes and without addresses for services
--no-start      start the agent only at the next boot, as in an image of a machine
--downgrade     install this release also if the machine has a later one
--SETTING       any option of "starling agent", such as --join; it is written into /etc/starling/agent.yaml
--firewall      print the commands that the firewall of this machine needs, and change nothing
--uninstall     end all tasks of this machine, and delete the program, its settings and ALL ITS DATA, volumes included'
config=/etc/starling/agent.yaml
current=/opt/starling/current
unit=/etc/systemd/system/starling.service

fail() {
  echo "install.sh: $*" >&2
  exit 1
}
has() { command -v "$1" >/dev/null; }
has_systemd() { [ -d /run/systemd/system ]; }

# Flatcar has neither dpkg nor rpm, and its /usr cannot be written. A machine that has only the single file stays with it.
usual_format() {
  if [ -e $current ] && [ ! -d /usr/lib/starling ]; then echo run && return; fi
  if [ -e /etc/debian_version ]; then echo deb; elif has rpm && [ -w /usr ]; then echo rpm; else echo run; fi
}

architecture() {
  case $(uname -m) in
    x86_64) echo x64 ;;
    aarch64) echo arm64 ;;
    *) fail "there is no package for $(uname -m), only for x86_64 and aarch64" ;;
  esac
}

fetch() {
  case $from in
    http://* | https://*) curl -fsSL --retry 5 --connect-timeout 20 -o "$work/$1" "$from/$1" ;;
    *) cp "$from/$1" "$work/$1" ;;
  esac || fail "cannot get $from/$1; say with --from where the files of a release are"
}

# For `sort`, a version with a ~ comes before the one without it, as 1.0.0-rc.1 does before 1.0.0.
is_later() { ! printf '%s\n' "$1" "$2" | tr - '~' | sort -C -V; }

install_program() {
  ending=-linux-$(architecture).$format
  fetch SHA256SUMS
  checksum=$(grep -- "$ending\$" "$work/SHA256SUMS") || fail "the release at $from has no file *$ending; --format chooses another kind"
  file=${checksum##* }
  version=${file#starling-} && version=${version%"$ending"}
  installed=$(basename "$(readlink -e $current)")
  [ "$installed" != "$version" ] || return 0
  # After `starling upgrade`, the script of the first release may be run again to change a setting.
  if [ -z "$downgrade" ] && is_later "$installed" "$version"; then
    echo "This machine keeps Starling $installed, which is later than $version. With --downgrade it goes back."
    version=$installed
    return
  fi
  fetch "$file"
  (cd "$work" && echo "$checksum" | sha256sum -c >/dev/null 2>&1) || fail "$file does not have the checksum in SHA256SUMS"
  case $format in
    # A new machine often runs its own upgrades, and apt waits for them where dpkg would fail.
    deb) apt-get -qq -o DPkg::Lock::Timeout=600 -o Dpkg::Use-Pty=0 -o APT::Sandbox::User=root --allow-downgrades \
      --no-install-recommends --reinstall install "$work/$file" ;;
    rpm) rpm --upgrade --oldpackage --replacepkgs "$work/$file" ;;
    run) install_single_file ;;
  esac
}

install_single_file() {
  sh "$work/$file" --unpack "/opt/starling/$version"
  if [ -w /usr/local/bin ]; then commands=/usr/local/bin; else commands=/opt/bin; fi
  mkdir -p $commands
  ln -sf $current/bin/starling $commands/starling
  "/opt/starling/$version/bin/starling-service" use
}

add_user() {
  id starling >/dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/starling --shell /bin/false starling
  [ -d /var/lib/starling ] || install -d -m 700 -o starling -g starling /var/lib/starling
  [ "$(stat -c %U /var/lib/starling)" = starling ] ||
    fail '--unprivileged needs a /var/lib/starling of the user starling; uninstall first, or give it to that user'
  chgrp starling $config
  chmod 640 $config
  mkdir -p $unit.d
  cp $current/systemd/unprivileged.conf $unit.d/
}

add_setting() { printf "%s: '%s'\n" "$1" "$(printf %s "$2" | sed "s/'/''/g")" >>"$work/settings"; }

# With a token of another cluster the agent would not start any more, so nobody could end its tasks.
refuse_other_cluster() {
  own=$(cat /var/lib/starling/cluster 2>/dev/null) || return 0
  [ "$own" = "$1" ] || fail "this machine is in the cluster $own, and the token is for $1. Nothing has changed.
To move it, run \"sh install.sh --uninstall\", which ends its tasks and deletes its data, and then this line again."
}

# A setting that is given takes the place of the one in the file, with the indented lines below it. The others stay.
write_settings() {
  [ -s "$work/settings" ] || return 0
  options=$($current/bin/starling agent --help)
  while IFS=: read -r name _; do
    case $options in *"  --$name <"* | *"  --$name ["*) ;; *) fail "there is no option --$name, here or in \"starling agent --help\"" ;; esac
  done <"$work/settings"
  awk -F: 'NR == FNR { given[$1] = $0; next }
    /^[^ -]/ { replaced = $1 in given; if (replaced) { print given[$1]; delete given[$1] } }
    !replaced { print }
    END { for (name in given) print given[name] }' "$work/settings" $config >"$work/agent.yaml"
  cat "$work/agent.yaml" >$config
}

settings_digest() { cat $config $unit.d/unprivileged.conf 2>/dev/null | sha256sum; }

# The log of the agent is shown while it starts, because it says what keeps a machine from joining.
start_agent() {
  systemctl daemon-reload
  grep -q '^join-token:' $config && [ ! -e /var/lib/starling/cluster ] &&
    echo 'The agent tries until it has joined. You may press Ctrl-C, and run this again with other settings.'
  mkfifo "$work/log"
  sed -u 's/^{.*"msg":"\(.*\)"}$/\1/' "$work/log" &
  journalctl --follow --lines 0 --output cat --identifier starling >"$work/log" &
  follower=$!
  systemctl restart starling && return
  fail "the agent has not started. Its log ends with:
$(journalctl --lines 6 --output cat --identifier starling)"
}

setting() { sed -n "s/^$1: *//p" $config 2>/dev/null | sed 's/ *#.*//' | tr -d "\"'"; }

# Prints FAMILY TABLE CHAIN of the filter chains at this hook, except those of Starling, Docker, firewalld and iptables.
own_chains() {
  nft list chains 2>/dev/null | awk -v hook="$1" '$1 == "table" { family = $2; table = $3 } $1 == "chain" { chain = $2 }
    $2 == "filter" && $4 == hook && family ~ /^(inet|ip)$/ && table !~ /^(starling|docker|firewalld)/ &&
      (family == "inet" || chain != toupper(hook)) { print family, table, chain }'
}

# The rules name interfaces, so they hold whichever address ranges the cluster has. docs/operations/firewalls.md has them too.
print_firewall() {
  port=$(setting listen | sed -n 's/.*:\([0-9][0-9]*\)$/\1/p') && port=${port:-4601} && relay=$((port + 1))
  echo "# A firewall must accept $port/tcp, $port/udp and $relay/tcp, and the interfaces starling*, stv* and docker0."
  if has ufw; then
    echo "ufw allow $port && ufw allow $relay/tcp"
    for link in starling+ stv+ docker0; do echo "ufw allow in on $link && ufw route allow in on $link"; done
  fi
  if has firewall-cmd; then
    echo "firewall-cmd --permanent --add-port=$port/tcp --add-port=$port/udp --add-port=$relay/tcp"
    echo 'firewall-cmd --permanent --zone=trusted --add-interface=starling+ --add-interface=stv+'
    echo 'firewall-cmd --reload'
  fi
  for hook in input forward; do
    own_chains $hook | while read -r chain; do
      echo "# Also add these rules to the chain \"$chain\" in your nftables.conf, or the next reload removes them."
      for link in 'starling*' 'stv*' docker0; do echo "nft 'insert rule $chain iifname \"$link\" accept'"; done
      case $hook in
        input) set -- "tcp dport { $port, $relay }" "udp dport $port" ;;
        forward) set -- 'ct state established,related' 'oifname "stv*" ct status dnat' 'oifname "docker0" ct status dnat' ;;
      esac
      for match; do echo "nft 'insert rule $chain $match accept'"; done
    done
  done
  case $(setting mesh),$(setting mesh-tunnel) in
    *,none) echo '# Without a tunnel, also accept input and forwarding from the range that "starling mesh" shows.' ;;
    on,* | true,*) ;;
    *)
      echo '# In a cluster without the mesh, the other machines must also reach the ports of tasks, and nobody else should:'
      if has ufw; then echo '#   ufw allow from THEIR_NETWORK'; fi
      if has firewall-cmd; then echo '#   firewall-cmd --permanent --zone=trusted --add-source=THEIR_NETWORK && firewall-cmd --reload'; fi
      own_chains input | sed 's/.*/#   nft insert rule & ip saddr THEIR_NETWORK accept/'
      echo '# Docker then opens the ports of containers to all, past a firewall. docs/operations/firewalls.md has rules against that.'
      ;;
  esac
}

print_hints() {
  echo 'Root can use the command starling as it is. Other users and the console need a token: see "starling token --help".'
  has ip || echo 'Install iproute2 (iproute on Red Hat), or services have no addresses on this machine.'
  has dockerd || echo 'Install Docker if this machine is to run containers.'
  { has nft && has wg; } || echo 'Install nftables and wireguard-tools if the cluster has the mesh.'
  grep -q '^listen:' $config || echo 'Other machines cannot reach this one. For a cluster add --listen 0.0.0.0:4601.'
  print_firewall
}

install_all() {
  old_version=$(readlink $current || true) old_settings=$(settings_digest)
  install_program
  [ -z "$unprivileged" ] || add_user
  write_settings
  has systemctl || { echo "There is no systemd. Start the agent with: starling agent --config $config --data /var/lib/starling" && return; }
  systemctl --quiet enable starling
  if [ -n "$no_start" ] || ! has_systemd; then
    echo "Starling $version is installed, and starts at the next boot."
  elif [ "$(settings_digest)" != "$old_settings" ] || ! systemctl --quiet is-active starling; then
    print_hints
    start_agent
    echo "Starling $version runs."
  elif [ "$(readlink $current)" != "$old_version" ]; then
    echo "Starling $version runs."
  else
    echo 'Nothing has changed.'
  fi
}

# `rm --one-file-system` would enter a bind mount from the same disk, and delete what is not ours.
erase() {
  ! grep -qF " $1/" /proc/self/mounts ||
    fail "the program is removed, but $1 stays, because something is mounted in it. Unmount that, and run this again."
  rm -rf --one-file-system "$1" 2>/dev/null || echo "$1 itself is still there, as when a disk is mounted at it." >&2
}

# Prints the pids of the agent and the tasks that use the data directory. install.sh, starling-service and the deb's
# postrm have the same text, because each must work without the others.
data_users() {
  # shellcheck disable=SC2012 # BusyBox's find cannot match the targets of links.
  ls -ln /proc/[0-9]*/fd/ 2>/dev/null | awk '/^\/proc/ { split($0, path, "/") }
    match($NF, "(journal/LOCK|allocations/[^/]*/[^/]*/exit)$") { print path[3], $(NF - 2), substr($NF, RSTART) }' |
    while read -r pid fd name; do
      # Another agent of this machine has other files under the same names.
      own=$(stat -c %d:%i "/var/lib/starling/$name" 2>/dev/null) || continue
      [ "$own" != "$(stat -L -c %d:%i "/proc/$pid/fd/$fd" 2>/dev/null)" ] || echo "$pid"
    done
  cluster=$(cat /var/lib/starling/cluster 2>/dev/null) || return 0
  grep -ls STARLING_ALLOCATION= /proc/[0-9]*/environ | cut -d/ -f3 | while read -r pid; do
    id=$(grep -soE '[0-9a-f]{64}' "/proc/$pid/cgroup" | tail -n 1)
    [ -z "$id" ] || grep -qs "$id" /proc/self/cgroup || echo "$id $pid"
  done | sort -u -k1,1 | while read -r id pid; do
    # A container counts unless Docker's files say that it belongs to another cluster.
    labels=/var/lib/docker/containers/$id/config.v2.json
    if [ ! -e "$labels" ] || grep -qF "\"starling.cluster\":\"$cluster\"" "$labels"; then echo "$pid"; fi
  done
}

uninstall() {
  if has dpkg && dpkg --status starling >/dev/null 2>&1; then dpkg --remove starling; fi
  if has rpm && rpm --quiet --query starling; then rpm --erase starling; fi
  # A deb or an rpm has done this by itself.
  [ ! -e $current ] || $current/bin/starling-service retire
  pids=$(data_users | xargs)
  [ -z "$pids" ] || fail "no data is deleted, because an agent or its tasks still run (pids $pids). Stop them, and run this again."
  if has dpkg && dpkg --status starling >/dev/null 2>&1; then dpkg --purge starling; fi
  for link in /usr/local/bin/starling /opt/bin/starling; do
    [ "$(readlink $link)" != $current/bin/starling ] || rm $link
  done
  if [ -e $unit.d/unprivileged.conf ]; then userdel starling; fi
  for name in .service .slice -shutdown.service -containers.service; do rm -rf "${unit%.*}$name" "${unit%.*}$name.d"; done
  rm -f /etc/systemd/system/docker.service.wants/starling-containers.service
  if has_systemd; then systemctl daemon-reload; fi
  for directory in /opt/starling /etc/starling /var/lib/starling; do erase $directory; done
  echo 'Starling is removed.'
}

[ "${1:-}" != --help ] || { echo "$usage" && exit; }
[ "$(uname -s)" = Linux ] ||
  fail 'Starling agents need Linux: use a Linux machine, or the container image starling:VERSION, which scripts/release.ts builds (see docs/operations/install.md).'
[ "$(id -u)" = 0 ] || fail 'run this as root'
umask 022
[ "$*" != --uninstall ] || { uninstall; exit; }
[ "$*" != --firewall ] || { print_firewall; exit; }
work=$(mktemp -d) follower=''
trap 'rm -rf "$work"; [ -z "$follower" ] || kill "$follower"' EXIT
trap 'exit 1' INT TERM
from=$(dirname "$0") format=$(usual_format) unprivileged='' no_start='' downgrade=''
# An agent that is not installed prints its line for new machines with these words in front.
[ "${1:-} ${2:-}" != 'starling agent' ] || shift 2
while [ $# -gt 0 ]; do
  case $1 in
    --unprivileged) unprivileged=yes && shift && continue ;;
    --mesh) case ${2:---} in --*) add_setting mesh on && shift && continue ;; esac ;;
    --no-start) no_start=yes && shift && continue ;;
    --downgrade) downgrade=yes && shift && continue ;;
    --auth) fail 'the unit sets --auth always; STARLING_AUTH in /etc/starling/agent.env changes that' ;;
    --data) fail 'the data directory is /var/lib/starling; to use another disk, mount it there' ;;
    --config | --on-stop) fail "the unit sets $1: the settings are in $config, and tasks go on when the agent stops" ;;
    --firewall | --uninstall) fail "$1 takes no other options" ;;
    --*=* | [!-]* | -[!-]*) fail "$1 is not expected here; see --help" ;;
  esac
  [ $# -ge 2 ] || fail "$1 needs a value; see --help"
  case $1 in
    --from) from=${2%/} ;;
    --format) format=$2 ;;
    # The agent does not run in this directory.
    --key) add_setting key "$(readlink -m "$2")" ;;
    --join-token) refuse_other_cluster "${2%%.*}" && add_setting join-token "$2" ;;
    *) add_setting "${1#--}" "$2" ;;
  esac
  shift 2
done
install_all
