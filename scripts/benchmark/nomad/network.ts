/** The network of one cluster: the hosts of `netbed.sh`, and a link from this process to their bridge. */
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'

const netbed = join(root, 'scripts/testbed/netbed.sh')
/** `netbed.sh` has only short names. Other runs cannot see this one, because /run is private. */
const bed = 'bench'
const bridgeNamespace = `starling-${bed}-switch`

export function addressOf(host: number): string {
  return `10.66.0.${host}`
}

export function namespaceOf(host: number): string {
  return `/run/netns/starling-${bed}-${host}`
}

export function hasDefaultRoute(): boolean {
  return ['-4', '-6'].some((family) => ip(`${family} route show default table all`).trim() !== '')
}

export function createNetwork(hosts: number): void {
  execFileSync(netbed, ['up', String(hosts), bed])
  ip(`link add client up type veth peer name client netns ${bridgeNamespace}`)
  ip(`-n ${bridgeNamespace} link set client master bridge0 up`)
  ip(`address add ${addressOf(254)}/24 dev client`)
}

export function unplug(host: number): void {
  execFileSync(netbed, ['cut', String(host), bed])
}

/** Also removes a network that is only partly there. */
export function removeNetwork(): void {
  spawnSync('ip', ['link', 'delete', 'client'])
  spawnSync(netbed, ['down', bed])
}

function ip(command: string): string {
  return execFileSync('ip', command.split(' '), { encoding: 'utf8' })
}
