/** The functions of templates. Their names and the order of their arguments are those of Go and Consul Template. */
import type { FunctionName } from '../../../protocol/records/template/parse.ts'
import {
  entriesOf,
  type Fields,
  isTrue,
  itemOf,
  requireLength,
  sizeOf,
  toNumber,
  toText,
  type Value,
  WrongValue,
} from './values.ts'

interface Place {
  readonly host: string
  readonly port: number
}

interface Instance extends Place {
  readonly id: string
  readonly node: string
  readonly tags: readonly string[]
}

export interface FoundService {
  /** The healthy ones. */
  readonly instances: readonly Instance[]
  /** Its virtual IP, or one healthy instance on a machine that serves none. */
  readonly place: Place | undefined
}

/** Takes a name without a folder. */
export type FindService = (name: string) => FoundService | undefined

type Call = (args: readonly Value[], findService: FindService) => Value

/** `and` and `or` are not among them, because those evaluate only the arguments that they need. */
export const functions: { readonly [name in Exclude<FunctionName, 'and' | 'or'>]: Call } = {
  service: ([name, tag], findService) =>
    (findService(serviceName(name))?.instances ?? [])
      .filter(({ tags }) => tag === undefined || tags.includes(toText(tag)))
      .map((instance) => fieldsOf(toText(name), instance)),
  virtualService: ([name], findService) => {
    const { place } = findService(serviceName(name)) ?? {}
    if (place === undefined) throw new WrongValue('the service has no address yet')
    return [{ Name: name, Address: place.host, Port: place.port }]
  },
  not: ([value]) => !isTrue(value),
  eq: ([first, ...others]) => others.some((other) => isSame(first, other)),
  ne: ([a, b]) => !isSame(a, b),
  lt: ([a, b]) => compare(a, b) < 0,
  le: ([a, b]) => compare(a, b) <= 0,
  gt: ([a, b]) => compare(a, b) > 0,
  ge: ([a, b]) => compare(a, b) >= 0,
  len: ([value]) => sizeOf(value),
  index: ([value, ...keys]) => keys.reduce(itemOf, value),
  print: (args) =>
    joined(
      args.map((each, i) => (needsBlank(args, i) ? ` ${toText(each)}` : each)),
      '',
    ),
  println: (args) => `${joined(args, ' ')}\n`,
  printf: ([form, ...args]) => formatted(toText(form), args),
  add: ([a, b]) => toNumber(b) + toNumber(a),
  subtract: ([a, b]) => toNumber(b) - toNumber(a),
  multiply: ([a, b]) => toNumber(b) * toNumber(a),
  parseInt: ([text]) => Math.trunc(toNumber(text)),
  parseJSON: ([text]) => inJson(() => JSON.parse(toText(text))),
  toJSON: ([value]) => toText(inJson(() => JSON.stringify(value))),
  base64Decode: ([text]) => Buffer.from(toText(text), 'base64').toString(),
  base64Encode: ([text]) => Buffer.from(toText(text)).toString('base64'),
  toLower: ([text]) => toText(text).toLowerCase(),
  toUpper: ([text]) => toText(text).toUpperCase(),
  trimSpace: ([text]) => toText(text).trim(),
  split: ([separator, text]) =>
    toText(text).trim() === '' ? [] : toText(text).trim().split(toText(separator)),
  join: ([separator, list]) => joined(itemsOf(list), toText(separator)),
  replaceAll: ([from, to, text]) => joined(toText(text).split(toText(from)), toText(to)),
  contains: ([wanted, within]) => isIn(within, wanted),
  in: ([within, wanted]) => isIn(within, wanted),
  trimPrefix: ([prefix, text]) => withoutPrefix(toText(text), toText(prefix)),
  trimSuffix: ([suffix, text]) => withoutSuffix(toText(text), toText(suffix)),
  indent: ([width, text]) => indented(toText(text), toNumber(width)),
  parseBool: ([text]) => toBoolean(toText(text)),
  urlquery: ([text]) => queryEscaped(toText(text)),
  keyPairs: ([map]) => entriesOf(map).map(([Key, Value]) => ({ Key, Value })),
}

function isIn(within: Value, wanted: Value): boolean {
  return typeof within === 'string'
    ? within.includes(toText(wanted))
    : itemsOf(within).some((each) => isSame(each, wanted))
}

function withoutPrefix(text: string, prefix: string): string {
  return text.startsWith(prefix) ? text.slice(prefix.length) : text
}

function withoutSuffix(text: string, suffix: string): string {
  return text.endsWith(suffix) ? text.slice(0, text.length - suffix.length) : text
}

/** Empty lines stay empty. */
function indented(text: string, width: number): string {
  if (!Number.isInteger(width) || width < 0) throw new WrongValue('indent needs a whole number')
  const lines = text.split('\n')
  requireLength(text.length + width * lines.length)
  return lines.map((line) => line && ' '.repeat(width) + line).join('\n')
}

function toBoolean(text: string): boolean {
  if (/^(1|t|T|true|TRUE|True)$/.test(text)) return true
  if (/^(0|f|F|false|FALSE|False|)$/.test(text)) return false
  throw new WrongValue('true or false is expected')
}

/** Go keeps `~` and escapes `*`. URLSearchParams does the opposite. */
function queryEscaped(text: string): string {
  const escaped = new URLSearchParams({ '': text }).toString().slice(1)
  return joined([escaped.replaceAll('*', '%2A').replaceAll('%7E', '~')], '')
}

/** With a slash it would name a service of another folder. */
function serviceName(name: Value): string {
  if (/^[a-z0-9-]+$/.test(toText(name))) return toText(name)
  throw new WrongValue('the name of a service must be a DNS label')
}

function fieldsOf(name: string, { id, node, host, port, tags }: Instance): Fields {
  const pairs = tags.filter((tag) => tag.includes('=')).map((tag) => tag.split(/=(.*)/s, 2))
  const Meta = Object.fromEntries(pairs)
  return { Name: name, ID: id, Node: node, Address: host, Port: port, Tags: tags, Meta }
}

function itemsOf(list: Value): Value[] {
  return entriesOf(list).map(([, each]) => each)
}

function isSame(a: Value, b: Value): boolean {
  const isMixed =
    [a, b]
      .map((each) => typeof each)
      .sort()
      .join() === 'number,string'
  return isMixed ? String(a) === String(b) : a === b
}

function compare(a: Value, b: Value): number {
  if (typeof a === 'string' && typeof b === 'string') return a < b ? -1 : Number(a > b)
  return toNumber(a) - toNumber(b)
}

/** Go puts a blank between two arguments if neither is a string. */
function needsBlank(args: readonly Value[], i: number): boolean {
  return i > 0 && typeof args[i] !== 'string' && typeof args[i - 1] !== 'string'
}

function joined(items: readonly Value[], separator: string): string {
  const texts = items.map(toText)
  requireLength(texts.reduce((sum, { length }) => sum + length + separator.length, 0))
  return texts.join(separator)
}

function formatted(form: string, args: readonly Value[]): string {
  let next = 0
  return form.replace(/%(.?)/gs, (_, verb: string) => {
    if (verb === '%') return '%'
    if (!/^[svdq]$/.test(verb)) throw new WrongValue('printf knows only %s, %v, %d, %q and %%')
    const text = toText(args[next++])
    return verb === 'q' ? JSON.stringify(text) : text
  })
}

/** The errors of JSON quote the text. */
function inJson(convert: () => Value): Value {
  try {
    return convert()
  } catch {
    throw new WrongValue('a value is no valid JSON')
  }
}
