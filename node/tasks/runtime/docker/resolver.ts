/** Which DNS resolver a container gets. */
import { readFile } from 'node:fs/promises'
import type Docker from 'dockerode'
import type { TaskStart } from '../runtime.ts'
import { isLocal } from './engine/engine.ts'

/**
 * Resolves with the resolver of the task if its container can reach it. The engine must be on this machine, and a
 * bridge leads nowhere unless the machine forwards packets, which an engine usually sees to.
 */
export async function resolverFor(task: TaskStart, docker: Docker): Promise<string | undefined> {
  const resolver = await task.resolver
  const network = task.spec.docker?.network
  if (resolver === undefined || network === 'none' || !isLocal(docker)) return undefined
  if (network === 'host') return resolver
  const forwards = await readFile('/proc/sys/net/ipv4/ip_forward', 'utf8').catch(() => '0')
  return forwards.trim() === '1' ? resolver : undefined
}
