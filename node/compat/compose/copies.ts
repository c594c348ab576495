/**
 * Decides which host paths of a stack travel with its jobs. Those are in the project, and no service may write to them.
 * A mount without `:ro` never becomes a copy, because what a service wrote to it would be lost.
 */
import { existsSync } from 'node:fs'
import { isInside } from '../../../protocol/placement/fit/policy/paths.ts'
import { realPathOf } from '../../tasks/runtime/policy/guarded-paths.ts'
import { type Copy, packCopy, type Staying } from './copy-archive.ts'
import type { Project } from './project/project.ts'
import { hostPathsOf } from './volumes.ts'

/** Resolves with the outcome for each path of the project that is only read. `isMounted` keeps a path as it is. */
export async function copiesOf(
  project: Project,
  isMounted: (path: string) => boolean = () => false,
): Promise<Map<string, Copy | Staying>> {
  const directory = await realPathOf(project.directory)
  const paths = await Promise.all(
    hostPathsOf(project).map(async (each) => ({ ...each, real: await realPathOf(each.source) })),
  )
  const outcomeOf = (real: string): Promise<Copy | Staying> | Staying => {
    const writer = paths.find(
      (other) => !other.readOnly && (isInside(other.real, real) || isInside(real, other.real)),
    )
    if (writer) return { staysBecause: `${writer.service} may write to ${writer.source}` }
    if (!isInside(directory, real))
      return { staysBecause: `it leads to ${real}, outside the project` }
    return existsSync(real) ? packCopy(real) : { staysBecause: 'it does not exist' }
  }
  const copies = new Map<string, Copy | Staying>()
  for (const { service, source, real, readOnly } of paths) {
    const isOwn = project.directory !== '/' && isInside(project.directory, source)
    if (!readOnly || !isOwn || !project.enabled.includes(service)) continue
    if (!copies.has(source) && !isMounted(source)) copies.set(source, await outcomeOf(real))
  }
  return copies
}
