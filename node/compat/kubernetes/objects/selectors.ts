/** Selectors of labels and of fields, as queries and specs write them. */
import { badRequest } from '../schema/status-error.ts'
import type { Fields, KubeObject, Labels } from './object.ts'

export interface Requirement {
  readonly key: string
  readonly operator: string
  readonly values?: readonly string[]
}

const operators: {
  [operator: string]: (value: string | undefined, values: readonly string[]) => boolean
} = {
  In: (value, values) => value !== undefined && values.includes(value),
  NotIn: (value, values) => value === undefined || !values.includes(value),
  Exists: (value) => value !== undefined,
  DoesNotExist: (value) => value === undefined,
  Gt: (value, [bound]) => Number(value) > Number(bound),
  Lt: (value, [bound]) => Number(value) < Number(bound),
}

const signs: { readonly [sign: string]: string } = {
  ...{ '=': 'In', '==': 'In', in: 'In' },
  ...{ '!=': 'NotIn', notin: 'NotIn', '>': 'Gt', '<': 'Lt' },
}

function meets(requirements: readonly Requirement[], labels: Labels = {}): boolean {
  return requirements.every(({ key, operator, values = [] }) => {
    const value = Object.hasOwn(labels, key) ? labels[key] : undefined
    return Object.hasOwn(operators, operator) && operators[operator]!(value, values)
  })
}

function requirementsOf({ matchLabels = {}, matchExpressions = [] }: Fields): Requirement[] {
  const equal = Object.entries(matchLabels as Labels)
  return [
    ...equal.map(([key, value]) => ({ key, operator: 'In', values: [value] })),
    ...matchExpressions,
  ]
}

/** `selector` has `matchLabels` and `matchExpressions`. One that is left out selects nothing. */
export function selects(selector: Fields | undefined, labels: Labels | undefined): boolean {
  return selector !== undefined && meets(requirementsOf(selector), labels)
}

/** The selector as a query writes it. */
export function selectorText(selector: Fields = {}): string {
  const told = requirementsOf(selector).map(({ key, operator, values = [] }) => {
    if (values.length === 0) return operator === 'Exists' ? key : `!${key}`
    if (operator === 'In' && values.length === 1) return `${key}=${values[0]}`
    return `${key} ${operator.toLowerCase()} (${values.join(',')})`
  })
  return told.sort().join(',')
}

/** Throws 400 for a text that is no selector. */
export function parseLabelSelector(text: string): (object: KubeObject) => boolean {
  const terms = text.trim() === '' ? [] : termsOf(text)
  const requirements = terms.map((term) => parseRequirement(term.trim()))
  return ({ metadata }) => meets(requirements, metadata.labels)
}

/** Splits at the commas that are not in parentheses. */
function termsOf(text: string): string[] {
  const terms = ['']
  for (const [part] of text.matchAll(/\([^)]*\)?|[^,(]+|,/g))
    if (part === ',') terms.push('')
    else terms[terms.length - 1] += part
  return terms
}

function parseRequirement(term: string): Requirement {
  const [, not, alone] = /^(!?)\s*([\w./-]+)$/.exec(term) ?? []
  if (alone !== undefined) return { key: alone, operator: not ? 'DoesNotExist' : 'Exists' }
  const [, key, sign, values] =
    /^([\w./-]+)\s*(==|!=|[=<>])\s*([\w.-]*)$/.exec(term) ??
    /^([\w./-]+)\s+(in|notin)\s*\(([\w.,\s-]*)\)$/.exec(term) ??
    []
  if (key === undefined)
    throw badRequest(
      `unable to parse requirement "${term}": write it as a=b, a!=b, a in (b,c), a or !a`,
    )
  return { key, operator: signs[sign!]!, values: values!.split(',').map((each) => each.trim()) }
}

/** What a field that is left out counts as. */
const absent: Labels = { 'spec.unschedulable': 'false', 'spec.hostNetwork': 'false' }

/**
 * `known` are the fields of the kind, besides name and namespace. Throws 400 for any other. With a prefix, the test
 * that it returns looks only at the fields that begin with it.
 */
export function parseFieldSelector(text: string, known: readonly string[]) {
  const fields = ['metadata.name', 'metadata.namespace', ...known]
  const terms = text.split(/(?<!\\),/).filter(Boolean)
  const tests = terms.map((term) => {
    const [, path = term, sign, written = ''] = /^([^=!]*)(==|!=|=)(.*)$/s.exec(term) ?? []
    if (sign === undefined || !fields.includes(path))
      throw badRequest(`field label not supported: ${path}; there are ${fields.join(', ')}`)
    const [wanted, names] = [written.replace(/\\(.)/g, '$1'), path.split('.')]
    return (object: Fields, prefix: string) => {
      if (!path.startsWith(prefix)) return true
      const value = names.reduce<Fields | undefined>((parent, name) => parent?.[name], object)
      return (String(value ?? absent[path] ?? '') === wanted) !== (sign === '!=')
    }
  })
  return (object: Fields, prefix = '') => tests.every((test) => test(object, prefix))
}
