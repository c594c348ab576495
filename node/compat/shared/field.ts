/**
 * A foreign file as a tree that remembers what was read of it. A translation takes the values that it understands, and
 * leaves notes on the others. `notesIn` then also reports every field that nobody has looked at, so a translation
 * cannot drop a field silently, not even one that its format gets in later years.
 */

import type { Note } from './conversion.ts'
import { unreadText } from './unread.ts'

export interface Origin {
  /** The name of the file, as it is shown to people. */
  readonly file: string
  readonly line: number
  /** The place within that file, such as `services.db.ports[0]`. */
  readonly path: string
  /** Where relative paths in the value begin. */
  readonly directory: string
  /** The tag of YAML that is written before the value, such as `!reset`. */
  readonly tag?: string | undefined
}

/** Numbers and booleans are texts, as they were written. Only the reader knows what they are meant to be. */
export type Value = string | null | readonly Field[] | ReadonlyMap<string, Field>

export class Field {
  readonly origin: Origin
  /** Whoever looks at this directly has not read the field. */
  readonly value: Value
  readonly notes: Note[]
  /** `settled` also counts for all fields within this one. */
  state: 'unread' | 'read' | 'settled' = 'unread'

  constructor(origin: Origin, value: Value, notes: readonly Note[] = []) {
    this.origin = origin
    this.value = value
    this.notes = [...notes]
  }

  get isMap(): boolean {
    return this.value instanceof Map
  }

  get isList(): boolean {
    return Array.isArray(this.value)
  }

  /** The same field with another value. */
  with(value: Value): Field {
    return new Field(this.origin, value, this.notes)
  }

  /** A copy of which nothing has been read. */
  copy(): Field {
    const { value } = this
    if (typeof value === 'string' || value === null) return this.with(value)
    if (Array.isArray(value)) return this.with(value.map((each: Field) => each.copy()))
    return this.with(new Map([...(value as Entries)].map(([key, each]) => [key, each.copy()])))
  }

  /** Follows the names into maps. A field without a value counts as left out. */
  get(name: string, ...deeper: string[]): Field | undefined {
    const found = this.entries().get(name)
    if (found?.value === null) return found.accept()
    return deeper.length === 0 ? found : found?.get(deeper[0]!, ...deeper.slice(1))
  }

  entries(): Entries {
    if (this.#read() instanceof Map) return this.value as Entries
    if (this.value !== null) this.refuse('This must be a map of names and values.')
    return new Map()
  }

  /** A single value counts as a list of one. */
  items(): readonly Field[] {
    if (this.isList || this.value === null) return (this.#read() as Field[] | null) ?? []
    return [this]
  }

  text(): string | undefined {
    const value = this.#read()
    if (typeof value === 'string' || value === null) return value ?? undefined
    return this.refuse('This must be a single value.')
  }

  texts(): string[] {
    return this.items().flatMap((each) => each.text() ?? [])
  }

  /** `read` returns undefined for a text that is not what `expected` describes. */
  as<T>(expected: string, read: (text: string) => T | undefined): T | undefined {
    const text = this.text()
    if (text === undefined) return undefined
    return read(text) ?? this.refuse(`This must be ${expected}, and is ${JSON.stringify(text)}.`)
  }

  number(): number | undefined {
    return this.as('a number', (text) => (/^-?(\d+(\.\d*)?|\.\d+)$/.test(text) ? +text : undefined))
  }

  flag(): boolean | undefined {
    return this.as('true or false', (text) => flags.get(text.toLowerCase()))
  }

  oneOf<const T extends string>(...choices: T[]): T | undefined {
    return this.as(`one of ${choices.join(', ')}`, (text) => choices.find((each) => each === text))
  }

  /** Starling does what the field asks for without being told, or the field asks for nothing. */
  accept(): undefined {
    this.state = 'settled'
  }

  /** Says something about the field. What is within it still has to be read. */
  remark(text: string, isRefusal = false): undefined {
    const { file, line, path } = this.origin
    if (this.notes.some((note) => note.text === text)) return
    this.notes.push({ path, text, place: `${file}:${line}`, ...(isRefusal && { isRefusal }) })
  }

  /** The field does not carry over. */
  warn(text: string): undefined {
    this.accept()
    this.remark(text)
  }

  refuse(text: string): undefined {
    this.accept()
    this.remark(text, true)
  }

  #read(): Value {
    if (this.state === 'unread') this.state = 'read'
    return this.value
  }
}

export type Entries = ReadonlyMap<string, Field>

const flags = new Map([
  ...['true', 'yes', 'y', 'on'].map((word) => [word, true] as const),
  ...['false', 'no', 'n', 'off'].map((word) => [word, false] as const),
])

export function childrenOf({ value }: Field): readonly Field[] {
  return typeof value === 'string' || value === null ? [] : [...value.values()]
}

/** Returns all texts within the field, and reads none of them. */
export function textsIn(field: Field): string[] {
  return typeof field.value === 'string' ? [field.value] : childrenOf(field).flatMap(textsIn)
}

/** Returns the notes on the field and within it, and one for each field that was not read. */
export function notesIn(field: Field, isSettled = false): Note[] {
  const children = childrenOf(field)
  const isEmpty = typeof field.value !== 'string' && children.length === 0
  if (!isSettled && field.state === 'unread' && !isEmpty) field.warn(unreadText)
  const isDone = isSettled || field.state === 'settled'
  return [...field.notes, ...children.flatMap((child) => notesIn(child, isDone))]
}

/** Warns of those fields of the map that the table names, each with its own sentence. */
export function warnOf(map: Field, sentences: { readonly [name: string]: string }): void {
  for (const [name, text] of Object.entries(sentences)) map.get(name)?.warn(text)
}
