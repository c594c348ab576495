/** The one form in which all parts of the surface are described, stored and compared. */

export interface Traits {
  /** Whether programs write it or read it. It holds for all that is below. */
  flow?: 'input' | 'output'
  /** The types of JSON, or of a metric or a flag. Left out, it can be anything. */
  types?: string[]
  /** The only values that it can have. */
  values?: string[]
  /** An input must be given, and an output is always there. */
  required?: true
  /** The bounds of a number, of the length of a text, and of the count of items. */
  min?: number
  max?: number
  minLength?: number
  maxLength?: number
  minItems?: number
  maxItems?: number
  pattern?: string
  /** In JSON. */
  default?: string
  exit?: number
}

/** Something that a program can depend on, such as a command, a flag, a route or a field. */
export interface Entry {
  readonly traits: Traits
  /** Fields are named `.name`, items of a list `[]`, values of a dictionary `.*`, and variants `(type=http)`. */
  readonly parts: Map<string, Entry>
}

/** By topic, such as `commands`. Each topic is a file. */
export type Surface = Map<string, Entry>

type Given = { readonly [name in keyof Traits]?: Traits[name] | undefined | false }

/** Traits that are undefined or false are left out. */
export function entry(given: Given = {}, parts: Iterable<readonly [string, Entry]> = []): Entry {
  const traits = Object.entries(given).filter(([, value]) => value !== undefined && value !== false)
  return { traits: Object.fromEntries(traits), parts: new Map(parts) }
}

/** Parts of which only the names count. */
export function named(names: Iterable<string>): [string, Entry][] {
  return [...names].map((name) => [name, entry()])
}

export function sortedSet(texts: Iterable<string>): string[] {
  return [...new Set(texts)].sort()
}
