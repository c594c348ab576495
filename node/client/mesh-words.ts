/** Describes the status of the mesh, for `starling mesh` and the console. */
import { describeLacks } from '../../protocol/records/mesh.ts'
import type { MeshNode, MeshStatus } from '../api/mesh-status.ts'
import { named } from '../base/named.ts'
import { counted } from './units.ts'

export function describeMesh({ state, instances, outdatedJobs, nodes }: MeshStatus): string {
  const { mesh, plain, outdated } = instances
  const toReplace = `${counted(outdated, 'instance')} to replace, of ${named(outdatedJobs)}`
  switch (state) {
    case 'off':
      return 'the mesh is off'
    case 'starting': {
      const awaited = nodes.filter((node) => node.awaited)
      if (awaited.length === 0) return 'the mesh is starting'
      const troubled = awaited.find(({ trouble }) => trouble !== null)
      const why = troubled === undefined ? '' : ` (${troubled.name}: ${troubled.trouble})`
      return `the mesh is starting: it waits for ${named(awaited.map(({ name }) => name))}${why}`
    }
    case 'rolling':
      return `the mesh is on, with ${toReplace}`
    case 'stopping':
      return outdated > 0
        ? `the mesh is stopping, with ${toReplace}`
        : `the mesh is stopping: it stays up for ${counted(mesh, 'instance')} of batch jobs or reservations`
    default:
      return plain === 0
        ? 'the mesh is on'
        : `the mesh is on, except for ${counted(plain, 'instance')} that cannot change now`
  }
}

export function describeSetting({ cidr, mtu, tunnel }: MeshStatus): string {
  const how = tunnel === 'none' ? 'plain routes without encryption' : 'WireGuard'
  return `${cidr}, ${how}, MTU ${mtu}`
}

export function describeMeshNode({ state, lacks, trouble }: MeshNode): string {
  if (trouble && state !== 'down') return trouble
  if (state === 'unable') return `lacks ${describeLacks(lacks)}`
  if (state === 'full') return 'no block of the range is free'
  return state === 'off' ? 'can run the mesh' : state
}
