/**
 * The home of a stack is the node that has its host paths and the volumes that its services share. Two variables of the
 * cluster remember it, since the data stays there after `down`, and the next `up` may come from another machine.
 */
import { mkdirSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import type { Cluster } from '../../api/cluster.ts'
import type { Node } from '../../api/nodes.ts'
import { attempt } from '../../base/attempt.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import type { Project } from '../../compat/compose/project/project.ts'
import { ownFolder } from '../../compat/compose/stack.ts'
import type { Variable } from '../../features/variables/routes.ts'

type Named = Pick<Project, 'name'>

export interface Remembered {
  readonly node: string | undefined
  /** The volumes in the engine of that node. */
  readonly volumes: readonly string[]
}

export async function recall(client: Client, project: Named): Promise<Remembered> {
  const folder = ownFolder(project)
  const held = await client.list<Variable>('/v1/variables', { folder })
  const heldAs = (name: string) => held.find((each) => each.name === `${folder}/${name}`)?.value
  return { node: heldAs('node'), volumes: heldAs('volumes')?.split(' ') ?? [] }
}

/** Writes only what differs from before. */
export async function remember(
  client: Client,
  project: Named,
  before: Remembered,
  now: Remembered,
) {
  const valuesOf = ({ node, volumes }: Remembered) => ({
    [`${ownFolder(project)}/node`]: node ?? null,
    [`${ownFolder(project)}/volumes`]: [...new Set(volumes)].sort().join(' ') || null,
  })
  const changes = Object.entries(valuesOf(now)).filter(
    ([name, value]) => valuesOf(before)[name] !== value,
  )
  if (changes.length > 0) await client.post('/v1/variables', Object.fromEntries(changes))
}

export interface Home {
  readonly node: string
  /** This command runs on its machine. */
  readonly isHere: boolean
  /** Somebody has named it, now or earlier, or it is this machine. Otherwise it is just some node. */
  readonly isChosen: boolean
}

export function isLoopback(host: string): boolean {
  return /^(127\.|localhost$|\[?::1\]?$)/.test(host)
}

/** The nodes that can run containers now. The one that answers comes first. */
export function enginesAmong(nodes: readonly Node[], { self }: Cluster): Node[] {
  return nodes
    .filter(({ state, runtimes }) => state === 'alive' && runtimes.includes('docker'))
    .sort((a, b) => Number(b.id === self) - Number(a.id === self))
}

export function findHome(
  client: Client,
  cluster: Cluster,
  nodes: readonly Node[],
  named?: string,
): Home {
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map((it) => it.address))
  const isHere = ({ id, address }: Node) =>
    (id === cluster.self && isLoopback(client.api.hostname)) ||
    (own.includes(address) && !isLoopback(address))
  const engines = enginesAmong(nodes, cluster)
  if (named === undefined) {
    const here = engines.find(isHere)
    const node = (here ?? engines[0])?.name ?? cluster.name
    return { node, isHere: here !== undefined, isChosen: here !== undefined }
  }
  const node = nodes.find(({ name }) => name === named)
  if (node !== undefined) return { node: named, isHere: isHere(node), isChosen: true }
  throw new CommandFailure(
    `there is no node ${named} for the data of the stack: name another with --node`,
  )
}

/** Compose makes a directory that is to be mounted and is missing. Engines before Docker 23 do not. */
export function makeHostPaths(paths: readonly string[]): void {
  // It may be a file, or only the engine may make it. If that fails, too, the status of the job says so.
  for (const path of paths) attempt(() => mkdirSync(path, { recursive: true }))
}
