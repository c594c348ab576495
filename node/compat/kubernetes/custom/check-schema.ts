/** Validates the schema of a CustomResourceDefinition: it must be structural, and all of it must be enforceable. */
import { type Budget, OverBudget } from '../cel/budget.ts'
import { compile, compileFault, faultOf } from '../cel/expression.ts'
import { compilePattern } from '../cel/pattern.ts'
import type { Fields } from '../objects/object.ts'
import { defaulted, pruned, type Schema, type ValidationRule } from '../schema/structural.ts'
import { valueFindings } from './check-object.ts'
import { ruleReasons } from './check-rules.ts'
import { type Findings, quoted, unsupported, when } from './findings.ts'

const types = ['array', 'boolean', 'integer', 'number', 'object', 'string']
const notSupported = [
  '$ref',
  'id',
  'definitions',
  'dependencies',
  'patternProperties',
  'additionalItems',
]
const notInJunctors = ['default', 'nullable', 'additionalProperties', 'x-kubernetes-validations']

interface Context {
  readonly budget: Budget
  /** It is in an `allOf`, `anyOf`, `oneOf` or `not`, which may only restrict values. */
  readonly isInJunctor: boolean
  /** A value here can be matched with the one that it replaces. */
  readonly hasOld: boolean
}

export function* rootFindings(schema: Schema, path: string, budget: Budget): Findings {
  const isObject = (schema.type ?? 'object') === 'object'
  yield when(
    !isObject,
    `${path}.type`,
    `Invalid value: ${quoted(schema.type)}: must be object at the root`,
  )
  const restricted = Object.keys(schema.properties?.metadata?.properties ?? {})
  yield when(
    restricted.some((key) => key !== 'name' && key !== 'generateName'),
    `${path}.properties[metadata]`,
    'Forbidden: must not specify anything other than name and generateName',
  )
  yield* findings(schema, path, { budget, isInJunctor: false, hasOld: true })
}

function* findings(schema: Schema, path: string, context: Context): Findings {
  const { properties = {}, additionalProperties, items, not } = schema
  yield* ownFindings(schema, path, context)
  if (schema.pattern !== undefined)
    yield patternFinding(schema.pattern, `${path}.pattern`, context.budget)
  for (const [i, rule] of (schema['x-kubernetes-validations'] ?? []).entries())
    yield* ruleFindings(rule, `${path}.x-kubernetes-validations[${i}]`, context)
  let isValid = true
  const children: [Schema | undefined, string, Context][] = Object.entries(properties).map(
    ([key, field]) => [field, `properties[${key}]`, context],
  )
  if (typeof additionalProperties === 'object')
    children.push([additionalProperties, 'additionalProperties', context])
  const hasOld = context.hasOld && schema['x-kubernetes-list-type'] === 'map'
  const inJunctor = { ...context, isInJunctor: true }
  children.push([items, 'items', { ...context, hasOld }], [not, 'not', inJunctor])
  for (const junctor of ['allOf', 'anyOf', 'oneOf'] as const)
    for (const [i, each] of (schema[junctor] ?? []).entries())
      children.push([each, `${junctor}[${i}]`, inJunctor])
  for (const [child, step, inner] of children)
    for (const finding of child ? findings(child, `${path}.${step}`, inner) : []) {
      isValid &&= finding === undefined
      yield finding
    }
  if (isValid && schema.default !== undefined)
    yield* defaultFindings(schema, `${path}.default`, context.budget)
  yield undefined
}

/** Most nodes have no fault, and a schema has thousands of them. So this yields only faults. */
function* ownFindings(schema: Schema & Fields, path: string, { isInJunctor }: Context): Findings {
  const { type, properties, additionalProperties } = schema
  const fault = (field: string, message: string) => ({ path: `${path}.${field}`, message })
  for (const field of isInJunctor ? [...notSupported, ...notInJunctors] : notSupported)
    if (schema[field] !== undefined) yield fault(field, `Forbidden: ${field} is not supported here`)
  if (schema.uniqueItems)
    yield fault(
      'uniqueItems',
      'Forbidden: use x-kubernetes-list-type: set in the place of uniqueItems',
    )
  if (type !== undefined && !types.includes(type)) yield fault('type', unsupported(type, types))
  if (isInJunctor) return
  const isOpen =
    schema['x-kubernetes-int-or-string'] || schema['x-kubernetes-preserve-unknown-fields']
  if (type === undefined && !isOpen)
    yield fault('type', 'Required value: must not be empty for specified object fields')
  if (type === 'array' && schema.items === undefined)
    yield fault('items', 'Required value: must be specified')
  if (properties && additionalProperties !== undefined && additionalProperties !== true)
    yield fault(
      'additionalProperties',
      'Forbidden: additionalProperties and properties are mutual exclusive',
    )
  const mapType = schema['x-kubernetes-map-type']
  if (mapType !== undefined && mapType !== 'atomic' && mapType !== 'granular')
    yield fault('x-kubernetes-map-type', unsupported(mapType, ['atomic', 'granular']))
  if (schema['x-kubernetes-list-type'] || schema['x-kubernetes-list-map-keys'])
    yield* listTypeFindings(schema, path)
}

function* listTypeFindings(schema: Schema, path: string): Findings {
  const { 'x-kubernetes-list-type': listType = '', 'x-kubernetes-list-map-keys': keys = [] } =
    schema
  const [listTypes, at] = [['atomic', 'set', 'map'], `${path}.x-kubernetes-list-map-keys`]
  yield when(
    !listTypes.includes(listType),
    `${path}.x-kubernetes-list-type`,
    unsupported(listType, listTypes),
  )
  yield when(
    schema.type !== 'array',
    `${path}.type`,
    'Invalid value: must be array with x-kubernetes-list-type',
  )
  yield when(
    (listType === 'map') !== keys.length > 0,
    at,
    'Invalid value: must be given if x-kubernetes-list-type is map, and only then',
  )
  const { properties = {}, required = [] } = schema.items ?? {}
  for (const key of keys) {
    const field = Object.hasOwn(properties, key) ? properties[key] : undefined
    const isScalar = field !== undefined && field.type !== 'object' && field.type !== 'array'
    yield when(
      !isScalar || (!required.includes(key) && field.default === undefined),
      at,
      `Invalid value: ${quoted(key)}: must name a scalar property of the items that is required or has a default`,
    )
  }
}

function patternFinding(pattern: string, path: string, budget: Budget) {
  try {
    return void budget.step(() => compilePattern(pattern, budget))
  } catch (error) {
    if (error instanceof OverBudget) throw error
    const message = `must be a valid regular expression, but isn't: ${faultOf(error)}`
    return { path, message: `Invalid value: ${quoted(pattern)}: ${message}` }
  }
}

function* ruleFindings(given: ValidationRule, path: string, { hasOld }: Context): Findings {
  const { rule = '', messageExpression, reason } = given
  const invalid = `Invalid value: ${quoted(rule)}`
  const fault = compileFault(rule, 'rule')
  if (fault !== undefined) return yield { path: `${path}.rule`, message: `${invalid}: ${fault}` }
  yield when(
    !hasOld && compile(rule, 'rule').names.has('oldSelf'),
    `${path}.rule`,
    `${invalid}: oldSelf cannot be used in a list, unless its x-kubernetes-list-type is map`,
  )
  const ofMessage = messageExpression && compileFault(messageExpression, 'rule')
  yield when(ofMessage, `${path}.messageExpression`, `Invalid value: ${ofMessage}`)
  const reasons = Object.keys(ruleReasons)
  yield when(reason && !reasons.includes(reason), `${path}.reason`, unsupported(reason, reasons))
}

function* defaultFindings(schema: Schema, path: string, budget: Budget): Findings {
  let hasUnknown = false
  const kept = pruned(schema.default!, schema, '', {
    asWritten: true,
    metadataOf: (value) => value,
    onUnknown: () => {
      hasUnknown = true
    },
  })
  yield when(
    hasUnknown,
    path,
    `Invalid value: ${quoted(schema.default)}: must not have unknown fields`,
  )
  const complete = budget.step(() => defaulted(kept, schema, (steps) => budget.charge(10 * steps)))
  // The rules of this node may not compile, which is reported already.
  const isCompiled = ({ rule = '' }: ValidationRule) => compileFault(rule, 'rule') === undefined
  const isUsable = (schema['x-kubernetes-validations'] ?? []).every(isCompiled)
  if (isUsable && !(schema.pattern && patternFinding(schema.pattern, path, budget)))
    yield* valueFindings(complete, undefined, schema, path, budget)
}
