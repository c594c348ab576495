/** Validates a custom resource against its schema, with the messages of Kubernetes. */
import { join } from '../../../../protocol/base/schema.ts'
import { isEqual, isObject, type Json, type JsonObject, own } from '../../shared/json.ts'
import { Budget, OverBudget } from '../cel/budget.ts'
import { isMatch } from '../cel/pattern.ts'
import type { Resource } from '../kinds/resource.ts'
import type { KubeObject } from '../objects/object.ts'
import { hasFormat } from '../schema/formats.ts'
import { declaredField, type Schema } from '../schema/structural.ts'
import type { Remark } from '../translate/fields.ts'
import { type Place, Rules } from './check-rules.ts'
import { collect, type Findings, quoted, tooMany, unsupported, when } from './findings.ts'
import { parseJsonPath } from './json-path.ts'

const unitsPerValue = 20

export function checkObject(
  resource: Resource,
  object: KubeObject,
  live: KubeObject | undefined,
): Promise<Remark[]> {
  return collect(objectFindings(resource, object, live))
}

function* objectFindings(resource: Resource, object: KubeObject, live?: KubeObject): Findings {
  yield* valueFindings(object, live, resource.schema!(), '', new Budget())
  const { specReplicasPath, statusReplicasPath } = resource.scale ?? {}
  for (const path of resource.scale ? [specReplicasPath!, statusReplicasPath!] : []) {
    const [count = 0] = parseJsonPath(path)?.(object) ?? []
    const isCount = Number.isInteger(count) && Number(count) >= 0 && Number(count) < 2 ** 31
    yield when(!isCount, path, `Invalid value: ${quoted(count)}: should be a non-negative integer`)
  }
}

export function* valueFindings(
  value: Json,
  old: Json | undefined,
  schema: Schema,
  path: string,
  budget: Budget,
): Findings {
  const walk = new Walk(budget)
  yield* walk.visit({ path, value, old, schema, isUnchanged: isEqual(value, old) })
  // Rules count on the types, the enums and the required fields of the schema.
  if (walk.isMalformed) return
  const rules = new Rules(budget)
  for (const place of walk.withRules) yield* rules.findings(place)
}

function typeOf(value: Json): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  return Number.isInteger(value) ? 'integer' : typeof value
}

function typesOf(schema: Schema): string[] | undefined {
  if (schema['x-kubernetes-int-or-string']) return ['integer', 'string']
  return schema.type === undefined ? undefined : [schema.type]
}

function violation(isWrong: unknown, { path, value }: Place, fault: string): Remark | undefined {
  if (!isWrong) return undefined
  const shown = typeof value === 'object' && value !== null ? typeOf(value) : value
  return { path, message: `Invalid value: ${quoted(shown)}: ${path} in body ${fault}` }
}

class Walk {
  readonly withRules: Place[] = []
  isMalformed = false
  readonly #budget: Budget

  constructor(budget: Budget) {
    this.#budget = budget
  }

  *visit(place: Place): Findings {
    const { value, schema, isUnchanged } = place
    const types = typesOf(schema)
    const type = typeOf(value)
    this.#spend(unitsPerValue + (typeof value === 'string' ? value.length / 8 : 0))
    if (value === null && (schema.nullable || types === undefined)) return
    if (types && !types.includes(type) && !(type === 'integer' && types[0] === 'number')) {
      this.isMalformed ||= !isUnchanged
      const fault = `must be of type ${types.join(',')}: "${type}"`
      yield violation(!isUnchanged, { ...place, value: type }, fault)
      return
    }
    if (schema['x-kubernetes-validations']) this.withRules.push(place)
    if (!isUnchanged) yield* this.#ownFindings(place)
    if (Array.isArray(value)) yield* this.#visitItems(place, value)
    else if (isObject(value)) yield* this.#visitFields(place, value)
  }

  #spend(units: number): void {
    this.#budget.step(() => this.#budget.charge(units))
  }

  *#ownFindings(place: Place): Findings {
    const { path, value, schema } = place
    this.#spend((schema.enum?.length ?? 0) + (schema.required?.length ?? 0))
    if (schema.enum?.some((each) => isEqual(each, value)) === false) {
      this.isMalformed = true
      yield { path, message: unsupported(value, schema.enum) }
    }
    if (typeof value === 'string') yield* this.#textFindings(place, value)
    else if (typeof value === 'number') yield* numberFindings(place, value)
    else if (Array.isArray(value)) yield* listFindings(place, value)
    else if (isObject(value)) yield* this.#objectFindings(place, value)
    yield* this.#junctorFindings(place)
  }

  *#textFindings(place: Place, text: string): Findings {
    const { minLength = 0, maxLength = Infinity, pattern, format } = place.schema
    const { length } = text.replace(/[\uD800-\uDBFF]/g, '')
    yield when(length > maxLength, place.path, `Too long: may not be more than ${maxLength} bytes`)
    yield violation(length < minLength, place, `should be at least ${minLength} chars long`)
    if (length > maxLength) return
    if (!hasFormat(text, format))
      yield violation(true, place, `must be of type ${format}: ${quoted(text)}`)
    if (pattern === undefined) return
    try {
      const fits = this.#budget.step(() => isMatch(pattern, text, this.#budget))
      yield violation(!fits, place, `should match '${pattern}'`)
    } catch (error) {
      if (error instanceof OverBudget) yield when(true, place.path, 'Too long: for its pattern')
      throw error
    }
  }

  *#objectFindings(place: Place, object: JsonObject): Findings {
    const { path, schema } = place
    const { minProperties = 0, maxProperties = Infinity, required = [] } = schema
    const { length } = Object.keys(object)
    this.#spend(length)
    yield tooMany(path, { length }, maxProperties)
    yield violation(
      length < minProperties,
      place,
      `should have at least ${minProperties} properties`,
    )
    const ofResource =
      schema['x-kubernetes-embedded-resource'] && path ? ['apiVersion', 'kind'] : []
    for (const key of new Set([...required, ...ofResource])) {
      if (Object.hasOwn(object, key)) continue
      this.isMalformed = true
      yield { path: join(path, key), message: 'Required value' }
    }
  }

  *#junctorFindings(place: Place): Findings {
    const { allOf = [], anyOf, oneOf, not } = place.schema
    for (const schema of allOf) yield* this.visit({ ...place, schema, old: undefined })
    if (anyOf !== undefined) {
      const count = yield* this.#countFitting(place, anyOf)
      yield violation(count === 0, place, 'must validate at least one schema (anyOf)')
    }
    if (oneOf !== undefined) {
      const count = yield* this.#countFitting(place, oneOf)
      yield violation(count !== 1, place, 'must validate one and only one schema (oneOf)')
    }
    if (not !== undefined) {
      const count = yield* this.#countFitting(place, [not])
      yield violation(count > 0, place, 'must not validate the schema (not)')
    }
  }

  *#countFitting(place: Place, schemas: readonly Schema[]): Generator<undefined, number> {
    let count = schemas.length
    for (const schema of schemas)
      for (const finding of new Walk(this.#budget).visit({ ...place, schema, old: undefined })) {
        yield undefined
        if (finding === undefined) continue
        count--
        break
      }
    return count
  }

  *#visitFields(parent: Place, object: JsonObject): Findings {
    for (const [key, value] of Object.entries(object)) {
      const schema = declaredField(parent.schema, key)
      const [path, old] = [join(parent.path, key), own(parent.old, key)]
      const isUnchanged = parent.isUnchanged || isEqual(value, old)
      if (schema === undefined) this.#spend(1)
      else yield* this.visit({ path, value, old, schema, isUnchanged })
      yield undefined
    }
  }

  /** Only the items of a list with keys have old values. */
  *#visitItems(parent: Place, items: readonly Json[]): Findings {
    const { items: schema, 'x-kubernetes-list-map-keys': keys } = parent.schema
    if (schema === undefined) return
    const before = keys && Array.isArray(parent.old) ? parent.old : []
    const byKey = new Map(before.map((item) => [identityOf(item, keys), item]))
    for (const [i, value] of items.entries()) {
      const old = keys && byKey.get(identityOf(value, keys))
      const isUnchanged = parent.isUnchanged || isEqual(value, old)
      yield* this.visit({ path: `${parent.path}[${i}]`, value, old, schema, isUnchanged })
      yield undefined
    }
  }
}

function identityOf(item: Json, keys: readonly string[] | undefined): string {
  return JSON.stringify(keys ? Object.fromEntries(keys.map((key) => [key, own(item, key)])) : item)
}

function* numberFindings(place: Place, value: number): Findings {
  const { minimum = -Infinity, maximum = Infinity, multipleOf, format, type } = place.schema
  const { exclusiveMinimum, exclusiveMaximum } = place.schema
  const orEqual = (isExclusive: boolean | undefined) => (isExclusive ? '' : ' or equal to')
  const isLow = exclusiveMinimum ? value <= minimum : value < minimum
  const isHigh = exclusiveMaximum ? value >= maximum : value > maximum
  yield violation(isLow, place, `should be greater than${orEqual(exclusiveMinimum)} ${minimum}`)
  yield violation(isHigh, place, `should be less than${orEqual(exclusiveMaximum)} ${maximum}`)
  const factor = multipleOf ? value / multipleOf : 0
  const isBetween = Math.abs(factor - Math.round(factor)) > 1e-9
  yield violation(isBetween, place, `should be a multiple of ${multipleOf}`)
  const isTooWide = type === 'integer' && format === 'int32' && (value | 0) !== value
  yield violation(isTooWide, place, 'must be of type integer with format int32')
}

function* listFindings(place: Place, items: readonly Json[]): Findings {
  const { path, schema } = place
  const { minItems = 0, maxItems = Infinity } = schema
  const { length } = items
  yield tooMany(path, { length }, maxItems)
  yield violation(length < minItems, place, `should have at least ${minItems} items`)
  if ((schema['x-kubernetes-list-type'] ?? 'atomic') === 'atomic') return
  const seen = new Set<string>()
  for (const [i, item] of items.entries()) {
    const identity = identityOf(item, schema['x-kubernetes-list-map-keys'])
    yield when(seen.has(identity), `${path}[${i}]`, `Duplicate value: ${identity.slice(0, 200)}`)
    seen.add(identity)
  }
}
