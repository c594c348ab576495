/** The command about variables. One request may set and delete several, and all of that happens or nothing. */

import { check, type Issue } from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import { kinds } from '../records/kinds.ts'
import { secretName, secretVersion } from '../records/secret.ts'
import {
  type VariableBody,
  type VariableChanges,
  variableChangesSchema,
} from '../records/variable.ts'
import {
  type CommandOf,
  type Facts,
  type Outcome,
  type Rules,
  refusal,
  type Write,
} from './command.ts'
import { conditionProblem, versionOf } from './condition.ts'

export const variableRules: Rules<'set-variables'> = {
  'set-variables': { decide: set, keysOf },
}

function keysOf({ changes }: CommandOf<'set-variables'>): string[] {
  const checked = check(variableChangesSchema, changes)
  return checked.ok ? Object.keys(checked.value).map((name) => kinds.variable.key(name)) : []
}

function set(command: CommandOf<'set-variables'>, facts: Facts): Outcome {
  const checked = check(variableChangesSchema, command.changes)
  const issues = checked.ok ? nameIssues(checked.value) : checked.issues
  if (!checked.ok || issues.length > 0)
    return { problem: { ...refusal('invalid', 'the variables are not valid'), issues } }
  const names = Object.keys(checked.value)
  const keys = names.map((name) => kinds.variable.key(name))
  if (command.quorum !== undefined && names.length > 1)
    return { problem: refusal('invalid', 'a quorum write can change only one variable') }
  const held = names.length === 1 ? facts.record(keys[0]!) : undefined
  const problem = conditionProblem(`variable ${names[0]}`, command, held)
  if (problem !== undefined) return { problem }
  const missing = names.find((name) => checked.value[name] === null && !isSet(name, facts))
  if (missing !== undefined && !command.mayBeAbsent)
    return { problem: refusal('not-found', `no variable ${missing}`) }
  const writes = names.flatMap((name) => writeOf(name, checked.value[name]!, facts))
  const id = names.join(', ')
  if (writes.length === 0)
    return { accepted: { created: false, id, version: versionOf(held) }, confirm: keys }
  const hasVersion = names.length === 1 && writes[0]!.body !== null
  const created = hasVersion && versionOf(held) === null
  return {
    writes,
    accepted: ([dot]) => ({ created, id, version: hasVersion ? secretVersion(dot!) : null }),
  }
}

/** The rules for names are those for ids of jobs, so that variables are in folders, too. */
function nameIssues(changes: VariableChanges): Issue[] {
  return Object.keys(changes).flatMap((name) => {
    const checked = check(secretName, name)
    return checked.ok ? [] : checked.issues.map(({ message }) => ({ path: name, message }))
  })
}

function isSet(name: string, facts: Facts): boolean {
  return (facts.record(kinds.variable.key(name))?.body ?? null) !== null
}

/** The same value again is no change, so no instance is started anew for it. */
function writeOf(name: string, value: string | null, facts: Facts): Write[] {
  const key = kinds.variable.key(name)
  if (value === null) return isSet(name, facts) ? [{ key, body: null }] : []
  const held = kinds.variable.read(facts.record(key)?.body ?? null)
  if (held?.value === value) return []
  const body: VariableBody = { value, setBy: facts.self }
  return [{ key, body: body as Value }]
}
