/** For each item of host state: the kind of its repair, and shell scripts that remove, change or revert it. */
const sysctl = (path: string, value = 0) => `echo ${value} >/proc/sys/net/ipv4/${path}`
const peer = 'wg set $wg peer $(wg show $wg peers)'

export const faults: readonly (readonly [kind: string, ...variants: string[]])[] = [
  ['nftables', 'nft -f saved'],
  [
    'nftables',
    'nft delete table $tasks',
    'nft flush map $tasks incoming',
    'nft insert rule $tasks forwarded accept',
    'nft flush chain $tasks sources',
    'nft flush map $tasks published_ports',
    'nft "add table $tasks { flags dormant; }"',
  ],
  [
    'nftables',
    'nft delete table $mesh',
    'nft flush set $mesh closed',
    'nft flush chain $mesh publish',
    'nft "add element $mesh closed { tcp . 7004 }"',
  ],
  ['nftables', 'nft flush table ip starling', 'nft add rule ip starling answer drop'],
  [
    'iptables',
    'iptables -F DOCKER-USER',
    'iptables-save | grep -v starling-tasks | iptables-restore',
  ],
  [
    'network',
    'ip route flush protocol 215',
    'ip route replace $far via 10.66.0.3',
    'ip route prepend blackhole $far',
  ],
  ['network', 'ip address delete $node/32 dev lo', 'ip address flush dev $wg'],
  ['network', 'ip link set $wg down', 'ip link set $wg mtu 600'],
  [
    'network',
    'ip link delete starling0',
    'ip link set starling0 down',
    'ip address flush dev starling0',
  ],
  ['network', 'ip route delete $service', 'ip route replace unreachable $service'],
  ['network', 'ip link delete $veth', 'ip link set $veth down', 'ip route delete $db'],
  ['network', '$inside ip route delete default', '$inside ip address flush dev eth0'],
  [
    'network',
    'ip link set $bridge type bridge nf_call_iptables 0',
    'ip link set $bridge down',
    'ip address flush dev $bridge',
  ],
  [
    'network',
    'ip link delete $bridge',
    'ip link set $(ip -br link show master $bridge | sed s/@.*//\\;q) nomaster',
  ],
  ['sysctls', sysctl('ip_forward'), sysctl('conf/$veth/forwarding')],
  ['sysctls', sysctl('conf/$bridge/proxy_arp'), sysctl('neigh/$bridge/proxy_delay', 80)],
  [
    'wireguard',
    'ip link delete $wg',
    'wg set $wg listen-port 9',
    'wg genkey | wg set $wg private-key /dev/stdin',
  ],
  [
    'wireguard',
    `${peer} allowed-ips 0.0.0.0/0`,
    'wg set $wg peer $(wg genkey | wg pubkey) allowed-ips $far',
  ],
  ['cgroups', 'echo max >$pids'],
  // The search for a path may restore a peer before the comparison does. The kernel tracks flows again by itself.
  ['none', `${peer} remove`, `${peer} endpoint 10.66.0.3:9`],
  ['none', 'conntrack --flush'],
]
