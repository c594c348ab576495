/** The path of an app or a group is the id of a job or a folder, with a `/` before it. */
import { idProblem, newIdProblem } from '../../../../protocol/records/job/job-id.ts'
import type { Call } from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'

/** Returns the id that a path stands for within a group. That of the root group is empty. */
export function resolved(path: string, group = ''): string {
  const parts = path.startsWith('/') ? [] : group.split('/').filter(Boolean)
  for (const part of path.split('/'))
    if (part === '..') parts.pop()
    else if (part !== '' && part !== '.') parts.push(part)
  return parts.join('/')
}

export function idIn({ params }: Call): string {
  return resolved(params[0] ?? '')
}

/** Throws 422 unless a new job can have the id. `field` is where the body has it. */
export function requireUsable(id: string, field = 'id'): string {
  const isPartOfUrl = /\/(tasks|versions|restart)$/.test(id)
  const problem =
    idProblem(id) ??
    newIdProblem(id) ??
    (isPartOfUrl ? 'must not end as a URL of another app does' : undefined)
  if (problem === undefined) return id
  throw invalidField(field, `Starling cannot use this id: ${problem}.`)
}

/** Whether the job or the folder is somewhere within the group. */
export function isInGroup(group: string, id: string): boolean {
  return group === '' || id.startsWith(`${group}/`)
}

/** Returns the folders that the id is in, the innermost first, and at last the root. */
export function groupsAround(id: string): string[] {
  const parts = id.split('/').filter(Boolean)
  return parts.map((_, i) => parts.slice(0, parts.length - 1 - i).join('/'))
}
