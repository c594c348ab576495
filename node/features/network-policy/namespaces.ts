/** The network namespaces of processes that have their own address. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { attempt } from '../../base/attempt.ts'
import { run } from '../../base/run.ts'
import type { Names } from './names.ts'

const directory = '/run/netns'

export function namespaceFile(names: Names, address: string): string {
  return join(directory, names.namespaceOf(address))
}

/** Returns the addresses for which this node has a namespace. */
export function namespaceAddresses(names: Names): string[] {
  const prefix = names.namespaceOf('')
  const all = attempt(() => readdirSync(directory)) ?? []
  return all.flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : []))
}

/** One that exists stays as it is, since other tasks may use it. */
export async function addNamespace(names: Names, address: string): Promise<void> {
  if (existsSync(namespaceFile(names, address))) return
  await removeLink(names, address)
  await run(['ip', 'netns', 'add', names.namespaceOf(address)])
}

export async function removeNamespace(names: Names, address: string): Promise<void> {
  await removeLink(names, address)
  await run(['ip', 'netns', 'delete', names.namespaceOf(address)])
}

/** The mounts of an isolated task may keep a namespace alive, and its link with it. */
async function removeLink(names: Names, address: string): Promise<void> {
  await run(['ip', 'link', 'delete', names.linkOf(address)]).catch(() => undefined)
}
