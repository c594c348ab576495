/** A firewall that lets into a machine only what it has asked for, and what comes from other hosts of a test. */
import { spawnSync } from 'node:child_process'

export const hasNft = spawnSync('nft', ['--version']).status === 0
export const needsNft = !hasNft && 'there is no nft'

/** Runs on the machine that gets the firewall. */
export const strictFirewall = [
  'nft',
  `add table ip strict
add chain ip strict input { type filter hook input priority 0; policy drop; }
add rule ip strict input iif lo accept
add rule ip strict input ct state established,related accept
add rule ip strict input ip saddr 10.66.0.0/24 accept`,
]
