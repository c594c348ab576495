/**
 * Reads an object of Kubernetes, and remembers which of its fields were read. At the end each field that nobody has
 * asked for is reported. So no field is dropped in silence, also none that a later Kubernetes brings.
 */

import { join } from '../../../../protocol/base/schema.ts'
import { isObject, type Json, type JsonObject, own } from '../../shared/json.ts'
import { isEmpty, unreadIn } from '../../shared/unread.ts'

export interface Remark {
  /** It looks like `spec.template.spec.containers[0].image`. */
  readonly path: string
  /** It goes on after the path, as in `is ignored: …`, and says what to change. */
  readonly message: string
}

export interface Remarks {
  readonly warnings: Remark[]
  readonly refusals: Remark[]
}

export function noRemarks(): Remarks {
  return { warnings: [], refusals: [] }
}

export type Labels = { readonly [key: string]: string }

export class Fields {
  readonly path: string
  /** False for an object that was left out. It is read as an empty one. */
  readonly isThere: boolean
  readonly value: JsonObject
  readonly #remarks: Remarks
  readonly #read = new Map<string, Json | undefined>()
  readonly #children = new Map<string, Fields[]>()
  #restricts = false

  /** Without `remarks` nobody hears what is wrong, as for an object that is only looked at. */
  constructor(value: Json | undefined, remarks = noRemarks(), path = '') {
    this.path = path
    this.isThere = isObject(value)
    this.value = isObject(value) ? value : {}
    this.#remarks = remarks
  }

  /** It does not count as reading the field. */
  has(name: string): boolean {
    return !isEmpty(own(this.value, name))
  }

  /** Returns the field with all that is in it, which counts as read. */
  take(name: string): Json | undefined {
    const value = own(this.value, name)
    this.#read.set(name, value)
    return value ?? undefined
  }

  /** Accepts fields that ask for nothing, or for what Starling does anyway. */
  accept(...names: string[]): void {
    for (const name of names) this.take(name)
  }

  text(name: string): string | undefined {
    return this.#typed(name, 'a string', isText) || undefined
  }

  integer(name: string): number | undefined {
    const isCount = (value: Json): value is number =>
      Number.isSafeInteger(value) && Number(value) >= 0
    return this.#typed(name, 'a whole number that is not negative', isCount)
  }

  flag(name: string): boolean | undefined {
    return this.#typed(name, 'true or false', (value) => typeof value === 'boolean')
  }

  numberOrText(name: string): number | string | undefined {
    return this.#typed(
      name,
      'a number or a string',
      (value) => typeof value === 'number' || isText(value),
    )
  }

  texts(name: string): string[] {
    const areTexts = (value: Json): value is string[] => Array.isArray(value) && value.every(isText)
    return this.#typed(name, 'a list of strings', areTexts) ?? []
  }

  labels(name: string): Labels {
    const areTexts = (value: Json): value is { [key: string]: string } =>
      isObject(value) && Object.values(value).every(isText)
    return this.#typed(name, 'a map of strings', areTexts) ?? {}
  }

  /** Refuses another value. The first of the words is the default. */
  oneOf<const T extends string>(name: string, ...words: [T, ...T[]]): T {
    const word = this.text(name) ?? words[0]
    if (words.includes(word as T)) return word as T
    this.refuse(name, `must be one of ${words.join(', ')}`)
    return words[0]
  }

  child(name: string): Fields {
    return this.#childrenOf(name, () => {
      const value = this.#typed(name, 'an object', isObject)
      return [new Fields(value, this.#remarks, join(this.path, name))]
    })[0]!
  }

  list(name: string): Fields[] {
    const areObjects = (value: Json): value is JsonObject[] =>
      Array.isArray(value) && value.every(isObject)
    return this.#childrenOf(name, () =>
      (this.#typed(name, 'a list of objects', areObjects) ?? []).map(
        (each, i) => new Fields(each, this.#remarks, `${join(this.path, name)}[${i}]`),
      ),
    )
  }

  /** Refuses the object if it lacks the text. */
  required(name: string): string {
    return this.text(name) ?? this.refuse(name, 'is required') ?? ''
  }

  /** An empty name stands for the object itself. Nothing more is said of what is in the field. */
  warn(name: string, message: string): undefined {
    this.#remark(this.#remarks.warnings, name, message)
  }

  refuse(name: string, message: string): undefined {
    this.#remark(this.#remarks.refusals, name, message)
  }

  /** Warns of the field, unless it is left out or has one of the values that ask for nothing. */
  ignore(name: string, why: string, ...harmless: Json[]): void {
    if (this.#asksFor(name, harmless)) this.warn(name, `is ignored: ${why}`)
  }

  /** The same for a field that must not be ignored. */
  forbid(name: string, why: string, ...harmless: Json[]): void {
    if (this.#asksFor(name, harmless)) this.refuse(name, `is not possible: ${why}`)
  }

  /** Says that the fields of this object restrict access, so one that nobody reads is refused. */
  restricting(): this {
    this.#restricts = true
    return this
  }

  /** Reports all that was not read, here and below. */
  finish(restricts = false): void {
    const isStrict = restricts || this.#restricts
    for (const name of unreadIn(this.value, Object.fromEntries(this.#read))) {
      if (isStrict) this.refuse(name, 'is not possible: Starling cannot enforce it; remove it')
      else this.warn(name, 'is ignored: it has no meaning in Starling')
    }
    for (const child of [...this.#children.values()].flat()) child.finish(isStrict)
  }

  #asksFor(name: string, harmless: readonly Json[]): boolean {
    const value = this.take(name)
    return !isEmpty(value) && !harmless.includes(value!)
  }

  #remark(remarks: Remark[], name: string, message: string): void {
    const path = name === '' ? this.path : join(this.path, name)
    if (name === '') this.#children.clear()
    else this.#children.delete(name)
    this.accept(...(name === '' ? Object.keys(this.value) : [name]))
    if (!remarks.some((each) => each.path === path && each.message === message))
      remarks.push({ path, message })
  }

  #childrenOf(name: string, make: () => Fields[]): Fields[] {
    const children = this.#children.get(name) ?? make()
    this.#children.set(name, children)
    return children
  }

  #typed<T extends Json>(
    name: string,
    type: string,
    is: (value: Json) => value is T,
  ): T | undefined {
    const value = this.take(name)
    if (value === undefined || is(value)) return value as T | undefined
    return this.refuse(name, `must be ${type}`)
  }
}

function isText(value: Json): value is string {
  return typeof value === 'string'
}
