/** Resolves `needs: [db]` in `shop/worker` to `shop/db` at submission. Records have whole ids. */
import { isPlainObject } from '../base/schema.ts'
import { jobsMax } from '../records/job/dependencies.ts'
import { folderOf } from '../records/job/job-id.ts'
import { childOf } from './normalize.ts'

const paths = [['needs'], ['after', 'jobs'], ['schedule', 'after']]

/** Maps each name without a folder that the job `id` waits for to the id that it would have in the job's folder. */
export function possibleSiblings(id: unknown, job: unknown): Map<string, string> {
  const found = new Map<string, string>()
  const folder = typeof id === 'string' ? folderOf(id) : ''
  for (const path of folder === '' ? [] : paths) {
    const names = path.reduce(childOf, job)
    for (const name of Array.isArray(names) ? names.slice(0, jobsMax) : [])
      if (typeof name === 'string' && !name.includes('/') && `${folder}/${name}` !== id)
        found.set(name, `${folder}/${name}`)
  }
  return found
}

/** A name changes only if there is no top-level job of that name, and the folder has one. */
export function withSiblings<T>(id: unknown, job: T, exists: (id: string) => boolean): T {
  const possible = [...possibleSiblings(id, job)]
  const siblings = new Map(possible.filter(([name, sibling]) => !exists(name) && exists(sibling)))
  if (siblings.size === 0) return job
  const replace = (part: unknown, [field, ...rest]: readonly string[]): unknown => {
    if (field === undefined)
      return Array.isArray(part) ? part.map((name) => siblings.get(name) ?? name) : part
    if (!isPlainObject(part) || part[field] === undefined) return part
    return { ...part, [field]: replace(part[field], rest) }
  }
  return paths.reduce<unknown>(replace, job) as T
}
