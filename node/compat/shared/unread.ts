/** Finds the fields of a JSON request that its translation has not read, so that none is dropped silently. */
import { join } from '../../../protocol/base/schema.ts'
import { isObject, own } from './json.ts'

export const unreadText = 'Starling has no equivalent of this field, so it is left out.'

/**
 * Returns the paths of the fields that `given` sets and `read` lacks, in the order of `given`. A value that is the
 * same object in both counts as read, with all that is in it.
 */
export function unreadIn(given: unknown, read: unknown, path = ''): string[] {
  if (given === read) return []
  if (read === undefined) return isEmpty(given) ? [] : [path]
  if (Array.isArray(given) && Array.isArray(read))
    return given.flatMap((each, i) => unreadIn(each, read[i], `${path}[${i}]`))
  if (!isObject(given) || !isObject(read)) return []
  return Object.entries(given).flatMap(([name, each]) =>
    unreadIn(each, own(read, name), join(path, name)),
  )
}

/** An empty value asks for nothing, so it is never reported. */
export function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || value === '') return true
  return typeof value === 'object' && Object.keys(value).length === 0
}
