/** Finds out what this machine lacks for the mesh. */

import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { defaultPath } from '../../tasks/runtime/command.ts'

const capNetAdmin = 1n << 12n

/** Returns the codes that `NodeMesh.lacks` has. */
export function findLacks(): string[] {
  const path = (process.env.PATH ?? defaultPath).split(':')
  const has = (program: string): boolean => path.some((each) => existsSync(join(each, program)))
  const lacks = [
    ...(managesNetwork() ? [] : ['root']),
    ...['ip', 'nft', 'wg'].filter((program) => !has(program)),
  ]
  const hasProgram = has('wireguard-go') && existsSync('/dev/net/tun')
  const isInKernel = (): boolean =>
    existsSync('/sys/module/wireguard') || (lacks.length === 0 && kernelLoadsIt())
  return hasProgram || isInKernel() ? lacks : [...lacks, 'wireguard']
}

let loadsIt: boolean | undefined

/**
 * The kernel loads its module when the first interface is created. That is tried once, in a namespace that ends at
 * once. Distributions keep the module's file in different places.
 */
function kernelLoadsIt(): boolean {
  const command = '--net ip link add test type wireguard'.split(' ')
  loadsIt ??= spawnSync('unshare', command, { stdio: 'ignore', timeout: 5000 }).status === 0
  return loadsIt
}

/** Root in a container usually may not. */
function managesNetwork(): boolean {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return false
  const [, bits = '0'] = /^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'latin1')) ?? []
  return (BigInt(`0x${bits}`) & capNetAdmin) !== 0n
}
