/**
 * Rewrites an expression before the library runs it. The new one counts its own work, calls the functions of
 * library.ts, and has no syntax of Kubernetes that the library lacks.
 */
import type { ASTNode } from '@marcbachmann/cel-js'
import { functions, methods } from './library.ts'

export interface Rewritten {
  readonly text: string
  /** All identifiers in the expression. */
  readonly names: ReadonlySet<string>
}

const unitsPerParse = 200
const unitsPerTimeZone = 8000

const loops = ['all', 'exists', 'exists_one', 'map', 'filter']
/** The loops over a key and a value, each with the loop over pairs that it becomes. */
const pairLoops: { readonly [name: string]: string } = {
  all: 'all',
  exists: 'exists',
  existsOne: 'exists_one',
  exists_one: 'exists_one',
  transformList: 'map',
  transformMap: 'map',
}
const escapes: { readonly [word: string]: string } = {
  underscores: '__',
  dot: '.',
  dash: '-',
  slash: '/',
}

export function rewrite(root: ASTNode, source: string): Rewritten {
  const writer = new Writer(source)
  return { text: writer.write(root), names: writer.names }
}

/** Kubernetes writes the field `x-y` as `x__dash__y`, and `namespace` as `__namespace__`. */
function fieldOf(name: string): string {
  const unescaped = name.replace(/__(underscores|dot|dash|slash)__/g, (_, word) => escapes[word]!)
  return JSON.stringify(unescaped === name ? name.replace(/^__([a-z]+)__$/, '$1') : unescaped)
}

function lookUp(table: object, name: string): boolean {
  return Object.hasOwn(table, name)
}

/** CEL goes on after an error here, and making one takes long. So it is paid in advance, and refunded if none comes. */
function tried(text: string): string {
  return `__succeeded(${text}, __trying())`
}

class Writer {
  readonly names = new Set<string>()
  readonly #source: string
  #nodes = 0

  constructor(source: string) {
    this.#source = source
  }

  write(node: ASTNode): string {
    this.#nodes++
    switch (node.op) {
      case 'value':
        if (typeof node.args === 'bigint') return `(${node.args})`
        return `(${this.#source.slice(node.start, node.end)})`
      case 'id':
        this.names.add(node.args)
        return node.args
      case '.':
        return `${this.write(node.args[0])}[${fieldOf(node.args[1])}]`
      case '.?':
        return `${this.write(node.args[0])}[?${fieldOf(node.args[1])}]`
      case '[]':
        return `${this.write(node.args[0])}[${this.#sized(node.args[1])}]`
      case '[?]':
        return `${this.write(node.args[0])}[?${this.#sized(node.args[1])}]`
      case 'list':
        return `[${this.#all(node.args)}]`
      case 'map':
        return `__map([${node.args.map((pair) => `[${this.#all(pair)}]`).join(', ')}])`
      case '?:': {
        const [condition, yes, no] = node.args.map((each) => this.write(each))
        return `(${condition} ? dyn(${yes}) : dyn(${no}))`
      }
      case '!_':
      case '-_':
        return `(${node.op[0]}${this.write(node.args)})`
      case '&&':
      case '||':
        return `(${tried(this.write(node.args[0]))} ${node.op} ${this.write(node.args[1])})`
      case '==':
        return `__equal(${this.#all(node.args)})`
      case '!=':
        return `(!__equal(${this.#all(node.args)}))`
      case 'in':
        return `__in(${this.#all(node.args)})`
      case 'call':
        return this.#call(...node.args)
      case 'rcall':
        return this.#method(...node.args)
      default:
        return `(${this.#sized(node.args[0])} ${node.op} ${this.#sized(node.args[1])})`
    }
  }

  #all(nodes: readonly ASTNode[]): string {
    return nodes.map((each) => this.write(each)).join(', ')
  }

  /** An operation on a string or a list costs as much as that is long. */
  #sized(node: ASTNode): string {
    return `__sized(${this.write(node)})`
  }

  #arguments(nodes: readonly ASTNode[]): string {
    return nodes.map((each) => this.#sized(each)).join(', ')
  }

  #call(name: string, args: readonly ASTNode[]): string {
    const [first] = args
    if (name === 'has' && args.length === 1 && first?.op === '.')
      return `${this.write(first.args[0])}[?${fieldOf(first.args[1])}].hasValue()`
    if (lookUp(functions, name))
      return `__function(${JSON.stringify(name)}, [${this.#arguments(args)}])`
    if (name === 'matches' && first !== undefined) return this.#method(name, first, args.slice(1))
    if (name === 'size' && args.length === 1) return `__size(${this.#all(args)})`
    if (name === 'string' && args.length === 1) return this.#method('toString', first!, [])
    if (name.startsWith('__')) throw new Error(`undeclared reference to '${name}'`)
    const call = `${name}(${this.#arguments(args)})`
    return name === 'timestamp' || name === 'duration' ? `__paid(${call}, ${unitsPerParse})` : call
  }

  #method(name: string, receiver: ASTNode, args: readonly ASTNode[]): string {
    const qualified = receiver.op === 'id' ? `${receiver.args}.${name}` : ''
    if (lookUp(functions, qualified)) return this.#call(qualified, args)
    if (/^(cel|optional)\./.test(qualified)) return `${qualified}(${this.#all(args)})`
    if (name === 'size' && args.length === 0) return this.#call(name, [receiver])
    if (lookUp(methods, name))
      return `__method(${JSON.stringify(name)}, [${this.#arguments([receiver, ...args])}])`
    const target = this.write(receiver)
    if (/^opt(Flat)?Map$/.test(name) && args.length === 2) {
      const value = `cel.bind(${this.write(args[0]!)}, __optional.value(), ${this.write(args[1]!)})`
      const mapped = name === 'optMap' ? `optional.of(${value})` : value
      return `cel.bind(__optional, ${target}, __optional.hasValue() ? dyn(${mapped}) : dyn(optional.none()))`
    }
    const hasTwoVariables = lookUp(pairLoops, name) && args.length >= 3
    if (/^get[A-Z]/.test(name) && args.length === 1)
      return `__paid(${target}, ${unitsPerTimeZone}).${name}(${this.#arguments(args)})`
    if (!hasTwoVariables && !loops.includes(name))
      return `__sized(${target}).${name}(${this.#arguments(args)})`
    // A variable is written once for each part of the loop, so it must be only a name.
    const variables = args.slice(0, hasTwoVariables ? 2 : 1)
    if (args.length > 4 || variables.some(({ op }) => op !== 'id'))
      throw new Error(`${name} has the wrong arguments`)
    const before = this.#nodes
    const parts = args.map((each, i) =>
      i < variables.length ? this.write(each) : tried(this.write(each)),
    )
    const range = `__range(${target}, ${this.#nodes - before}, ${hasTwoVariables})`
    if (!hasTwoVariables) return `${range}.${name}(${parts.join(', ')})`
    const [key, value, ...bodies] = parts
    if (name === 'transformMap') bodies.push(`[${key}, ${bodies.pop()}]`)
    const bound = bodies.map(
      (body) => `cel.bind(${key}, __pair[0], cel.bind(${value}, __pair[1], ${body}))`,
    )
    const loop = `${range}.${pairLoops[name]}(__pair, ${bound.join(', ')})`
    return name === 'transformMap' ? `__map(${loop})` : loop
  }
}
