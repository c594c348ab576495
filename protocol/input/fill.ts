/**
 * Substitutes the options of a package or a job file. Values go into the parsed document and are never parsed
 * themselves, so no value can add a field.
 */
import { isPlainObject, join } from '../base/schema.ts'
import type { OptionValue } from './option.ts'

export interface Scope {
  /** A global pattern whose first group is the name. A match that begins with a backslash only loses that. */
  readonly placeholder: RegExp
  /** `text` is the string at `path` that has the placeholder. */
  lookUp(name: string, path: string, text: string): OptionValue
  /** Decides the `if` of a list item. */
  holds(condition: unknown, path: string): boolean
}

/**
 * A text that is only a placeholder becomes the value itself, so a number stays a number. A list item can have
 * `if: NAME`. An item that is no object is then written `{ if: NAME, then: ITEM }`.
 */
export function fillOptions(part: unknown, scope: Scope, path = ''): unknown {
  if (Array.isArray(part)) return part.flatMap((each, i) => fillItem(each, scope, `${path}[${i}]`))
  const text = typeof part === 'string' ? part : unquoted(part)
  const [first] = text.matchAll(scope.placeholder)
  if (first?.[0] === text && !text.startsWith('\\')) return scope.lookUp(first[1]!, path, text)
  if (isPlainObject(part)) return fillFields(part, scope, path)
  if (first === undefined) return part
  return text.replace(scope.placeholder, (found, name: string) =>
    found.startsWith('\\') ? found.slice(1) : String(scope.lookUp(name, path, text)),
  )
}

/** YAML reads a placeholder without quotes as a map with one key. Returns an empty text for anything else. */
function unquoted(part: unknown): string {
  const [only, other] = isPlainObject(part) ? Object.entries(part) : []
  return only?.[1] === null && other === undefined ? `{${only[0]}}` : ''
}

/** A list of which everything is left out goes, too, because some lists of a job must not be empty. */
function fillFields(fields: object, scope: Scope, path: string): object {
  const entries = Object.entries(fields).flatMap(([key, written]) => {
    const filled = fillOptions(written, scope, join(path, key))
    const isEmptied = Array.isArray(filled) && filled.length === 0 && written.length > 0
    return isEmptied ? [] : [[key, filled]]
  })
  return Object.fromEntries(entries)
}

function fillItem(part: unknown, scope: Scope, path: string): unknown[] {
  if (!isPlainObject(part) || !Object.hasOwn(part, 'if')) return [fillOptions(part, scope, path)]
  const { if: condition, ...rest } = part
  return scope.holds(condition, path) ? [fillOptions(rest.then ?? rest, scope, path)] : []
}
