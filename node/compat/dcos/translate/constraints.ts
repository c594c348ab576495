/** Constraints such as `["hostname", "UNIQUE"]`. An attribute of an agent of Mesos is a label of a node here. */
import type { Constraint } from '../../../../protocol/records/job/constraint.ts'
import type { Notes } from '../../shared/conversion.ts'
import type { Surroundings } from './dialect.ts'
import { expressionOf, patternsOf } from './pattern.ts'

type Operator = Constraint['operator']

/** Metronome writes `EQ`, and Chronos `EQUALS`. */
const operators = new Map<string, Operator>([
  ['UNIQUE', 'unique'],
  ['CLUSTER', 'cluster'],
  ['GROUP_BY', 'group-by'],
  ['LIKE', 'like'],
  ['UNLIKE', 'unlike'],
  ['MAX_PER', 'max-per'],
  ['IS', '='],
  ['EQ', '='],
  ['EQUALS', '='],
])

const noPattern =
  'Starling cannot match this regular expression. It takes texts, |, groups, sets such as [1-3], \\d, ?, ., .* and ' +
  '.+, as far as they make a pattern of 256 characters.'

export function constraintsOf(
  all: readonly (readonly (string | undefined)[])[],
  path: string,
  around: Surroundings,
  notes: Notes,
): Constraint[] {
  return all.flatMap(([field = '', name = '', given], i): Constraint[] => {
    const refuse = (text: string) => notes.refuse(`${path}[${i}]`, text) ?? []
    const operator = operators.get(name.toUpperCase())
    if (operator === undefined)
      return refuse(`The operator must be one of ${[...operators.keys()].join(', ')}.`)
    const isHost = /^@?hostname$/.test(field)
    const attribute = isHost ? 'node.name' : `label.${field.replace(/^@/, '')}`
    if (operator === 'unique' && given) return refuse('UNIQUE takes no value.')
    if (!given && ['unique', 'cluster', 'group-by'].includes(operator))
      return [{ attribute, operator }]
    if (given === undefined) return refuse(`${name} needs a value.`)
    if (operator === 'max-per' || operator === 'group-by')
      return /^[1-9]\d{0,5}$/.test(given)
        ? [{ attribute, operator, value: given }]
        : refuse(`${name} needs a whole number of at least 1.`)
    const values = operator.endsWith('like') ? patternsOf(withAnyNumbers(given)) : [given]
    const isAddress = isHost && values?.every((each) => addressPattern.test(each))
    const value = values
      ?.map((each) => (isHost && !isAddress ? around.nameOfHost(each) : each))
      .join('|')
    if (value === undefined || value.length > 256) return refuse(noPattern)
    return [{ attribute: isAddress ? 'node.address' : attribute, operator, value }]
  })
}

/** On DC/OS the hostname of an agent is its address. */
const addressPattern = /^\d+[.?][\d.?*]*$/

/** The four parts of an address are numbers anyway, so any text will do where the expression asks for any number. */
function withAnyNumbers(expression: string): string {
  const plain = expression.replace(/(\\d|\[0-9\])(\+|\{1,3\})/g, '.+')
  return /^\^?\d+(\\\.(\d+|\.\+)){3}\$?$/.test(plain) ? plain : expression
}

/** An app that takes no unreserved resources runs only on the agents of its roles, such as the public ones. */
export function constraintsOfRoles(
  roles: readonly string[] | undefined,
  path: string,
  notes: Notes,
): Constraint[] {
  if (!roles?.length || roles.includes('*')) return []
  notes.warn(path, `This runs only on nodes whose label role is ${roles.join(' or ')}.`)
  return [{ attribute: 'label.role', operator: 'like', value: roles.join('|') }]
}

export function pictureOfConstraints(all: readonly Constraint[]): string[][] {
  return all.map(({ attribute, operator, value }) => {
    const field = /^node\.(name|address)$/.test(attribute)
      ? 'hostname'
      : attribute.replace(/^label\./, '')
    const [name = 'UNLIKE'] = [...operators].find(([, each]) => each === operator) ?? []
    if (value === undefined) return [field, name]
    return [field, name, name.endsWith('LIKE') ? expressionOf(value) : value]
  })
}
