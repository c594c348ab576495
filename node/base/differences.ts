/** Which fields of two values differ, such as those of two versions of a job. */
import { isPlainObject } from '../../protocol/base/schema.ts'

export interface Change {
  path: string
  /** Left out where there was nothing. */
  from?: unknown
  /** Left out where nothing is any more. */
  to?: unknown
}

/** Lists and objects are compared item by item. `path` is where the two values are. */
export function differences(from: unknown, to: unknown, path: string): Change[] {
  if (from === to) return []
  if (Array.isArray(from) && Array.isArray(to)) {
    const at = [...Array(Math.max(from.length, to.length)).keys()]
    return at.flatMap((i) => differences(from[i], to[i], `${path}[${i}]`))
  }
  if (isPlainObject(from) && isPlainObject(to)) {
    const names = [...new Set([...Object.keys(from), ...Object.keys(to)])]
    const prefix = path === '' ? '' : `${path}.`
    return names.flatMap((name) => differences(from[name], to[name], prefix + name))
  }
  return [{ path, ...(from !== undefined && { from }), ...(to !== undefined && { to }) }]
}
