/** Evaluates the `x-kubernetes-validations` of a custom resource. */
import { Optional } from '@marcbachmann/cel-js'
import type { Json } from '../../shared/json.ts'
import type { Budget } from '../cel/budget.ts'
import { compile, evaluate, messageOf } from '../cel/expression.ts'
import { Converter } from '../cel/values.ts'
import type { Schema, ValidationRule } from '../schema/structural.ts'
import type { Remark } from '../translate/fields.ts'
import { type Findings, quoted } from './findings.ts'

export interface Place {
  readonly path: string
  readonly value: Json
  /** The value that it replaces. */
  readonly old: Json | undefined
  readonly schema: Schema
  /** A value that stays as it is may stay invalid, as after a change of the schema. */
  readonly isUnchanged: boolean
}

export const ruleReasons: { readonly [reason: string]: string } = {
  FieldValueInvalid: 'Invalid value',
  FieldValueForbidden: 'Forbidden',
  FieldValueRequired: 'Required value',
  FieldValueDuplicate: 'Duplicate value',
}

export class Rules {
  readonly #budget: Budget
  readonly #converter = new Converter()

  constructor(budget: Budget) {
    this.#budget = budget
  }

  *findings(place: Place): Findings {
    for (const rule of place.schema['x-kubernetes-validations'] ?? [])
      yield this.#check(place, rule)
  }

  #check(place: Place, rule: ValidationRule): Remark | undefined {
    const { path, value, schema, isUnchanged } = place
    const old = place.old ?? undefined
    const isTransition = compile(rule.rule, 'rule').names.has('oldSelf')
    if (isTransition ? old === undefined && !rule.optionalOldSelf : isUnchanged) return undefined
    const before =
      isTransition && old !== undefined ? this.#converter.convert(old, schema) : undefined
    const optional = before === undefined ? Optional.none() : Optional.of(before)
    const self = this.#converter.convert(value, schema)
    const variables = { self, oldSelf: rule.optionalOldSelf ? optional : (before ?? null) }
    const outcome = evaluate(rule.rule, 'rule', 'boolean', variables, this.#budget)
    if ('value' in outcome && outcome.value) return undefined
    const shown = quoted(typeof value === 'object' ? (schema.type ?? 'object') : value)
    if ('fault' in outcome) {
      const message = `${outcome.fault} evaluating rule: ${rule.message ?? rule.rule}`
      return { path, message: `Invalid value: ${shown}: ${message}` }
    }
    const message =
      messageOf(rule.messageExpression, 'rule', variables, this.#budget) ??
      rule.message ??
      `failed rule: ${rule.rule}`
    const code = rule.reason ?? 'FieldValueInvalid'
    const showsValue = code === 'FieldValueInvalid' || code === 'FieldValueDuplicate'
    const subject = showsValue ? `${ruleReasons[code]}: ${shown}` : ruleReasons[code]
    const at = `${path}${rule.fieldPath ?? ''}`.replace(/^\./, '')
    return { path: at, message: `${subject}: ${message}` }
  }
}
