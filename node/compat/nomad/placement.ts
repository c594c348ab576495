/** The constraints, affinities and spreads of a Nomad job, its group and its tasks. */
import type { Field } from '../shared/field.ts'
import { blocks } from './blocks.ts'

export function placementOf(levels: readonly Field[]) {
  const all = (type: string) => levels.flatMap((level) => blocks(level, type))
  return {
    constraints: all('constraint').flatMap((each) => constraintOf(each) ?? []),
    affinities: all('affinity').flatMap((each) => affinityOf(each) ?? []),
    spread: all('spread').flatMap((each) => {
      const attribute = attributeOf(each.get('attribute'))
      each.get('weight')?.accept()
      return attribute === undefined ? [] : [{ attribute }]
    }),
  }
}

const ofNode = new Map([
  ['node.unique.name', 'node.name'],
  ['attr.unique.hostname', 'node.name'],
])

/** Nodes have no attributes but their names and labels. */
function attributeOf(field: Field | undefined): string | undefined {
  const written = field?.text()?.replace(/^\$\{(.*)\}$/, '$1')
  if (written === undefined || ofNode.has(written)) return ofNode.get(written ?? '')
  const label = written.replace(/^(meta|attr|node)\./, '')
  if (!written.startsWith('meta.'))
    field!.remark(`Nodes need the label ${label} for this: see \`starling label\`.`)
  return `label.${label}`
}

/** Each of these may stand in the place of `operator` and `value`. */
const operatorFields = ['set_contains', 'set_contains_any', 'regexp', 'version', 'semver']

function constraintOf(field: Field) {
  const short = ['distinct_hosts', 'distinct_property'].find((name) => field.get(name))
  const named = operatorFields.find((name) => field.get(name))
  const operator = short ?? named ?? field.get('operator')?.text() ?? '='
  const value = field.get(named ?? 'value')?.text()
  if (operator === 'distinct_hosts')
    return (field.get(operator)?.text() ?? value) === 'false'
      ? undefined
      : { attribute: 'node.id', operator: 'unique' }
  const written = field.get('attribute')?.text() ?? ''
  const isEqual = ['=', '==', 'is'].includes(operator)
  if (written.includes('attr.kernel.name') && isEqual && value === 'linux') return field.accept()
  if (/attr\.(nomad|consul|vault)\.version/.test(written))
    return field.warn('This constraint is left out, since no node runs that program.')
  const attribute = attributeOf(field.get(short ?? 'attribute'))
  if (operator === 'distinct_property')
    return { attribute, operator: 'max-per', value: value ?? '1' }
  if (isEqual) return { attribute, operator: '=', value }
  if (['!=', 'not'].includes(operator)) return { attribute, operator: '!=', value }
  if (operator === 'is_set') return { attribute, operator: 'like', value: '*' }
  if (operator === 'is_not_set') return { attribute, operator: 'unlike', value: '*' }
  if (operator === 'set_contains' || operator === 'set_contains_all') {
    field.remark('A label matches if it has this text anywhere in it.')
    return (value ?? '')
      .split(',')
      .map((each) => ({ attribute, operator: 'like', value: `*${each.trim()}*` }))
  }
  if (operator === 'set_contains_any')
    return { attribute, operator: 'like', value: value?.replaceAll(',', '|') }
  const glob = operator === 'regexp' ? globOf(value ?? '') : undefined
  if (glob !== undefined) return { attribute, operator: 'like', value: glob }
  return field.refuse(
    `This constraint is left out, since Starling has no ${operator}. Write one with =, != or like.`,
  )
}

/** Returns the glob that matches the same. It knows text, `.`, `.*`, `.+`, anchors, `|`, and one group. */
function globOf(pattern: string): string | undefined {
  const [, before = '', choices, after = ''] =
    /^([^()|]*)\(([^()]*)\)([^()|]*)$/.exec(pattern) ?? []
  const branches = choices?.split('|').map((each) => before + each + after) ?? pattern.split('|')
  const form = /^(\^?)((?:[\w /:=,@-]|\\[./-]|\.[*+]?)*)(\$?)$/
  const parts = branches.map((each) => form.exec(each))
  // Joined with its neighbour, such a quantifier would get another meaning.
  if (parts.includes(null) || /[(|)][*+]/.test(pattern)) return undefined
  const wildcards: { readonly [written: string]: string } = { '.': '?', '.*': '*', '.+': '?*' }
  const globs = parts.map((part) => {
    const [, start, text, end] = part!
    const inner = text!.replace(/\\.|\.[*+]?/g, (found) => wildcards[found] ?? found.slice(1))
    return `${start ? '' : '*'}${inner}${end ? '' : '*'}`.replace(/\*+/g, '*')
  })
  return globs.join('|')
}

function affinityOf(field: Field) {
  const operator = field.get('operator')?.text() ?? '='
  if (!['=', '==', 'is', '!=', 'not'].includes(operator))
    return field.warn(`This affinity is left out, since Starling has no ${operator}.`)
  const weight = (field.get('weight')?.number() ?? 50) * (['!=', 'not'].includes(operator) ? -1 : 1)
  return {
    attribute: attributeOf(field.get('attribute')),
    value: field.get('value')?.text(),
    weight,
  }
}
