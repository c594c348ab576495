/** The JSONPath of printer columns: fields, indexes, wildcards, `..` and filters such as `[?(@.type=="Ready")]`. */
import { isObject, type Json, own } from '../../shared/json.ts'

type Step = (value: Json) => Json[]

const stepsMax = 32
const lengthMax = 1024
const forms = [
  /(?<deep>\.(?=\.))/,
  /(?<all>\.\*|\[\*\]|\[:\])/,
  /\.(?<name>(?:[^.[\\]|\\.)*)/,
  /\[(?<index>-?\d{1,9})(?<slice>:-?\d{0,9})?\]/,
  /\[['"](?<key>[^'"]{0,1024})['"]\]/,
  /\[\?\((?<filter>[^)]{0,1024})\)\]/,
]
const syntax = new RegExp(forms.map(({ source }) => source).join('|'), 'y')

/** Returns a function that finds all matches, or undefined if the text is no such path. */
export function parseJsonPath(text: string): ((root: Json) => Json[]) | undefined {
  const steps: Step[] = []
  if (text.length > lengthMax || text.split('..').length > 2) return undefined
  for (let at = 0; at < text.length;) {
    syntax.lastIndex = at
    const match = syntax.exec(text)
    const step = match && stepOf(match.groups!)
    if (!step || steps.push(step) > stepsMax) return undefined
    at += match[0].length
  }
  return (root) => steps.reduce((values, step) => values.flatMap(step), [root])
}

function childrenOf(value: Json): Json[] {
  return Array.isArray(value) ? value : isObject(value) ? Object.values(value) : []
}

function descendantsOf(value: Json, found: Json[] = []): Json[] {
  found.push(value)
  for (const child of childrenOf(value)) descendantsOf(child, found)
  return found
}

function present(value: Json | undefined): Json[] {
  return value === undefined ? [] : [value]
}

function stepOf(groups: { readonly [name: string]: string | undefined }): Step | undefined {
  const { deep, all, name, index, slice, key, filter } = groups
  if (deep !== undefined) return (value) => descendantsOf(value)
  if (all !== undefined) return childrenOf
  if (filter !== undefined) return filterOf(filter.trim())
  if (index !== undefined) {
    const end = slice === undefined ? Number(index) + 1 : Number(slice.slice(1))
    return (value) => (Array.isArray(value) ? value.slice(Number(index), end || undefined) : [])
  }
  const field = (key ?? name!).replace(/\\(.)/gs, '$1')
  return (value) => (field === '' ? [value] : present(own(value, field)))
}

const comparisons: {
  readonly [sign: string]: (a: string | number, b: string | number) => boolean
} = {
  '==': (a, b) => a === b,
  '!=': (a, b) => a !== b,
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
}

function filterOf(text: string): Step | undefined {
  const [, path, sign, given = ''] = /^@([^=!<>]*)(?:([=!<>]=|[<>])(.*))?$/s.exec(text) ?? []
  const find = path === undefined ? undefined : parseJsonPath(path.trim())
  if (find === undefined) return undefined
  const wanted = given.trim().replace(/^['"]|['"]$/g, '')
  const holds = (found: Json): boolean => {
    if (sign === undefined) return true
    if (typeof found === 'number') return comparisons[sign]!(found, Number(wanted))
    return typeof found !== 'object' && comparisons[sign]!(String(found), wanted)
  }
  return (value) => (Array.isArray(value) ? value.filter((item) => find(item).some(holds)) : [])
}
