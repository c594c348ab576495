/** The commands that isolate a folder, and that set a network policy. */
import { limits } from '../base/limits.ts'
import { check } from '../base/schema.ts'
import { isSameContent, type Value } from '../base/value.ts'
import type { Problem } from '../contract/request.ts'
import { idProblem, newIdProblem } from '../records/job/job-id.ts'
import type { RecordKind } from '../records/kind.ts'
import { kinds } from '../records/kinds.ts'
import { topFolder } from '../records/network-policy.ts'
import { wholeCluster } from '../records/trust.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'

export const networkPolicyRules: Rules<'set-isolation' | 'set-network-policy'> = {
  'set-isolation': { decide: setIsolation, keysOf: ({ folder }) => [kinds.isolation.key(folder)] },
  'set-network-policy': { decide: setPolicy, keysOf: (command) => [policyKeyOf(command)] },
}

function policyKeyOf({ folder, name }: CommandOf<'set-network-policy'>): string {
  return kinds.networkPolicy.key(folder || topFolder, name)
}

function setIsolation(command: CommandOf<'set-isolation'>, facts: Facts): Outcome {
  const { folder, isolation, isRestored } = command
  const wrongName = folderProblem(folder)
  if (wrongName !== undefined) return { problem: refusal('invalid', wrongName) }
  const key = kinds.isolation.key(folder)
  const change = { id: folder, what: `isolation of ${folder}`, key, body: isolation, isRestored }
  return set(kinds.isolation, change, facts)
}

function setPolicy(command: CommandOf<'set-network-policy'>, facts: Facts): Outcome {
  const { folder, name, policy, isRestored } = command
  const key = policyKeyOf(command)
  const isName = /^[a-z0-9][a-z0-9.-]*$/.test(name) && key.length <= limits.keyLength
  const wrongName = isName
    ? folder && folderProblem(folder)
    : 'the name of a network policy must be short, and have only lower-case letters, digits, dots and dashes'
  if (wrongName) return { problem: refusal('invalid', wrongName) }
  const id = folder === '' ? name : `${folder}/${name}`
  const change = { id, what: `network policy ${id}`, key, body: policy, isRestored }
  return set(kinds.networkPolicy, change, facts)
}

function folderProblem(folder: string): string | undefined {
  return idProblem(folder, 'folder') ?? newIdProblem(`${folder}/a`)
}

interface Change {
  readonly id: string
  /** For messages. */
  readonly what: string
  readonly key: string
  /** What the client sent, or null for a deletion. */
  readonly body: unknown
  readonly isRestored: boolean | undefined
}

function set(
  kind: Pick<RecordKind, 'prefix' | 'schema'>,
  { id, what, key, body, isRestored }: Change,
  facts: Facts,
): Outcome {
  const held = facts.record(key)?.body ?? null
  const accepted = { created: held === null, id, version: null }
  if (body === null)
    return held === null
      ? { problem: refusal('not-found', `there is no ${what}`) }
      : { writes: [{ key, body }], accepted: () => accepted }
  const checked = check(kind.schema, body)
  if (!checked.ok)
    return {
      problem: { ...refusal('invalid', `the ${what} is not valid`), issues: checked.issues },
    }
  const problem = isRestored ? undefined : withoutMesh(`the ${what}`, facts)
  if (problem !== undefined) return { problem }
  if (held === null && facts.keys(kind.prefix).length >= limits.networkPolicies)
    return {
      problem: refusal('invalid', `the limit of ${limits.networkPolicies} is reached: delete one`),
    }
  if (isSameContent(held, checked.value as Value)) return { accepted, confirm: [key] }
  return { writes: [{ key, body: checked.value as Value }], accepted: () => accepted }
}

/** Refuses a restriction while nothing would enforce it. */
function withoutMesh(what: string, facts: Pick<Facts, 'record'>): Problem | undefined {
  const mesh = kinds.mesh.read(facts.record(kinds.mesh.key(wholeCluster))?.body ?? null)
  if (mesh?.isOn) return undefined
  return refusal('invalid', `${what} needs the mesh: run \`starling mesh on\` first`)
}
