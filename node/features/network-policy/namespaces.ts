/** The network namespaces of processes that have their own address. Each has a routed link to the machine. */
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { blockAround, nodeAddressIn } from '../../../protocol/records/mesh-range.ts'
import { run } from '../../base/run.ts'
import type { Names } from './names.ts'

const directory = '/run/netns'

/** Resolves with the file of the namespace. One that is complete stays as it is, since other tasks may use it. */
export async function openNamespace(names: Names, address: string, mtu: number): Promise<string> {
  const [name, link] = [names.namespaceOf(address), names.linkOf(address)]
  const file = join(directory, name)
  const isRouted = (await readFile('/proc/net/route', 'latin1')).includes(`\n${link}\t`)
  if (isRouted && existsSync(file)) return file
  const gateway = nodeAddressIn(blockAround(address))
  await run(['ip', 'link', 'delete', link]).catch(() => undefined)
  if (!existsSync(file)) await run(['ip', 'netns', 'add', name])
  await batch([], [`link add ${link} mtu ${mtu} type veth peer name eth0 mtu ${mtu} netns ${name}`])
  await batch(
    ['nsenter', `--net=${file}`],
    [
      'link set lo up',
      `address add ${address}/32 dev eth0`,
      'link set eth0 up',
      `route add ${gateway} dev eth0`,
      `route add default via ${gateway}`,
    ],
  )
  // The route comes last, because it shows that the rest is done.
  await batch(
    [],
    [
      `address add ${gateway}/32 dev ${link}`,
      `link set ${link} up`,
      `route replace ${address} dev ${link} src ${gateway}`,
    ],
  )
  return file
}

/** Removes the namespaces of this node, except those of the addresses. */
export async function removeNamespaces(names: Names, kept: ReadonlySet<string>): Promise<void> {
  const prefix = names.namespaceOf('')
  for (const name of await readdir(directory).catch(() => [])) {
    const address = name.slice(prefix.length)
    if (!name.startsWith(prefix) || kept.has(address)) continue
    // The mounts of an isolated task may keep the namespace alive, and its link with it.
    await run(['ip', 'link', 'delete', names.linkOf(address)]).catch(() => undefined)
    await run(['ip', 'netns', 'delete', name])
  }
}

function batch(prefix: readonly string[], commands: readonly string[]): Promise<string> {
  return run([...prefix, 'ip', '-batch', '-'], `${commands.join('\n')}\n`)
}
