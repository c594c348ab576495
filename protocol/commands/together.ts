/**
 * The command with which a door writes documents together with jobs, variables and secrets. All of that reaches the
 * disk in one batch, or nothing does. For a moment, other members may have only some of the records.
 */
import { canonicalLength } from '../base/bytes.ts'
import { limits } from '../base/limits.ts'
import { check } from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import type { DocumentChange, Problem, Step } from '../contract/request.ts'
import { documentName, documentSchema } from '../records/document.ts'
import { kinds } from '../records/kinds.ts'
import {
  type CommandOf,
  type Facts,
  type Outcome,
  type Rule,
  type Rules,
  refusal,
  type Write,
} from './command.ts'

type Together = CommandOf<'write-together'>

/** `ofSteps` decides the other commands. */
export function togetherRules(ofSteps: Rule<Step['type']>): Rules<'write-together'> {
  return {
    'write-together': {
      decide: (command, facts) => decide(command, facts, ofSteps),
      keysOf: ({ documents, steps }) => [
        ...documents.map(({ name }) => kinds.document.key(name)),
        ...steps.flatMap((step) => ofSteps.keysOf(step)),
      ],
    },
  }
}

function decide(command: Together, facts: Facts, ofSteps: Rule<Step['type']>): Outcome {
  const problem = command.documents.map((each) => problemOf(each, facts)).find(Boolean)
  if (problem !== undefined) return { problem }
  const outcomes = command.steps.map((step) => ofSteps.decide(step, facts))
  const refused = outcomes.find((outcome) => 'problem' in outcome)
  if (refused !== undefined) return refused
  const written = outcomes.filter((outcome) => 'writes' in outcome)
  const all = [...command.documents.map(writeOf), ...written.flatMap(({ writes }) => writes)]
  // The deletion of a job deletes its document, which the command may name as well.
  const writes = [...new Map(all.map((write) => [write.key, write])).values()]
  const excess = excessOf(writes)
  if (excess !== undefined) return { problem: refusal('invalid', excess) }
  const accepted = { created: false, id: command.documents[0]?.name ?? '', version: null }
  if (writes.length === 0)
    return {
      accepted,
      confirm: outcomes.flatMap((each) => ('confirm' in each ? each.confirm : [])),
    }
  return {
    writes: command.isRewording ? writes.map((each) => ({ ...each, isRewording: true })) : writes,
    notifications: written.flatMap(({ notifications = [] }) => notifications),
    accepted: () => accepted,
  }
}

/** The records of one command go to the nodes that keep their copies in one message. */
function excessOf(writes: readonly Write[]): string | undefined {
  const { messageBytes, recordBytes, recordBodyBytes, recordsPerMessage } = limits
  const besideBody = recordBytes - recordBodyBytes
  const bytes = writes.reduce((sum, { body }) => sum + canonicalLength(body) + besideBody, 0)
  if (bytes <= messageBytes && writes.length <= recordsPerMessage) return undefined
  return (
    `this takes ${bytes} bytes in ${writes.length} records, and one change may take ${messageBytes} in ` +
    `${recordsPerMessage}: split it, or upload large files with \`starling push\``
  )
}

function writeOf({ name, body }: DocumentChange): Write {
  return { key: kinds.document.key(name), body: body as Value }
}

function problemOf({ name, body, ifStamp }: DocumentChange, facts: Facts): Problem | undefined {
  const key = kinds.document.key(name)
  const checked = [check(documentName, name), ...(body ? [check(documentSchema, body)] : [])]
  const issues = checked.flatMap((each) => (each.ok ? [] : each.issues))
  if (key.length > limits.keyLength) issues.push({ path: '', message: 'has too long a name' })
  if (issues.length > 0) return { ...refusal('invalid', `document ${name} is not valid`), issues }
  const held = facts.record(key)
  const stamp = held === undefined || held.body === null ? 0 : held.stamp
  if (ifStamp === undefined || ifStamp === stamp) return undefined
  return refusal('version-mismatch', `the stamp of document ${name} is ${stamp}, not ${ifStamp}`)
}
