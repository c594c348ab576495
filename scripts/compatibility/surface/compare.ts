/**
 * Finds what would break a program that was written against an earlier surface. Everything has to be there still. An
 * input has to accept all that it did, and an output has to keep its types and its promise to be there.
 */
import { sample, stringMatching } from 'fast-check'
import { type Entry, entry, type Surface, type Traits } from './entry.ts'

export interface Break {
  /** The topic and the way to the entry, such as `commands logs --tail`. */
  readonly path: string
  readonly change: string
}

type Flow = Traits['flow']

export function breaksBetween(before: Surface, now: Surface): Promise<Break[]> {
  return Array.fromAsync(breaksIn(entry({}, before), entry({}, now), '', undefined))
}

async function* breaksIn(
  before: Entry,
  now: Entry,
  path: string,
  outer: Flow,
): AsyncGenerator<Break> {
  const flow = before.traits.flow ?? outer
  const changesOf = flow === 'input' ? inputChanges : outputChanges
  for (const change of commonChanges(before.traits, now.traits)) yield { path, change }
  for await (const change of changesOf(before.traits, now.traits)) yield { path, change }
  for (const [name, part] of before.parts) {
    const found = now.parts.get(name)
    if (found === undefined) yield { path: pathOf(path, name), change: 'is gone' }
    else yield* breaksIn(part, found, pathOf(path, name), flow)
  }
  // What could not be an object before has no fields to miss.
  if (flow !== 'input' || before.traits.types?.includes('object') === false) return
  for (const [name, { traits }] of now.parts)
    if (traits.required && !before.parts.has(name))
      yield { path: pathOf(path, name), change: 'is new and required' }
}

function pathOf(path: string, name: string): string {
  return path === '' || /^[.[(]/.test(name) ? path + name : `${path} ${name}`
}

function* commonChanges(before: Traits, now: Traits): Generator<string> {
  for (const value of before.values ?? [])
    if (now.values?.includes(value) === false) yield `has lost the value ${value}`
  if (before.exit !== now.exit) yield `ends with ${now.exit} instead of ${before.exit}`
}

async function* inputChanges(before: Traits, now: Traits): AsyncGenerator<string> {
  if (!isWithin(before.types, now.types))
    yield `takes ${typesOf(now)} instead of ${typesOf(before)}`
  if (now.required && !before.required) yield 'is now required'
  if (before.default !== undefined && before.default !== now.default)
    yield `has the default ${now.default ?? 'none'} instead of ${before.default}`
  // The bounds of a type that is new narrow nothing.
  const had = (...types: string[]) => before.types?.some((type) => types.includes(type)) ?? true
  if (had('integer', 'number')) yield* narrowed(before, now, 'min', 'max')
  if (had('array', 'object')) yield* narrowed(before, now, 'minItems', 'maxItems')
  if (had('string')) yield* textChanges(before, now)
}

async function* textChanges(before: Traits, now: Traits): AsyncGenerator<string> {
  if (before.values === undefined) {
    if (now.values !== undefined) yield `takes only ${now.values.join(', ')}`
    yield* narrowed(before, now, 'minLength', 'maxLength')
  }
  if (now.pattern === undefined || now.pattern === before.pattern) return
  const pattern = new RegExp(now.pattern)
  const refused = (await textsOf(before)).find((text) => !pattern.test(text))
  if (refused !== undefined) yield `no longer takes ${JSON.stringify(refused)}`
}

/** Two patterns are compared by texts that match the earlier one. The seed is fixed. */
async function textsOf({
  values,
  pattern = '',
  minLength = 0,
  maxLength = Infinity,
}: Traits): Promise<string[]> {
  const texts =
    values ?? (await sample(stringMatching(new RegExp(pattern)), { seed: 1, numRuns: 500 }))
  return texts.filter(({ length }) => length >= minLength && length <= maxLength)
}

type Bound = 'min' | 'max' | `${'min' | 'max'}${'Length' | 'Items'}`

function* narrowed(before: Traits, now: Traits, min: Bound, max: Bound): Generator<string> {
  const change = (bound: Bound) =>
    `has ${bound} ${now[bound]} instead of ${before[bound] ?? 'none'}`
  if ((now[min] ?? -Infinity) > (before[min] ?? -Infinity)) yield change(min)
  if ((now[max] ?? Infinity) < (before[max] ?? Infinity)) yield change(max)
}

function* outputChanges(before: Traits, now: Traits): Generator<string> {
  if (!isWithin(now.types, before.types)) yield `is ${typesOf(now)} instead of ${typesOf(before)}`
  if (before.required && !now.required) yield 'may now be missing'
}

function isWithin(types: Traits['types'], allowed: Traits['types']): boolean {
  if (allowed === undefined) return true
  const isAllowed = (type: string) =>
    allowed.includes(type) || (type === 'integer' && allowed.includes('number'))
  return types?.every(isAllowed) ?? false
}

function typesOf({ types }: Traits): string {
  return types?.join(' or ') ?? 'of no known type'
}
