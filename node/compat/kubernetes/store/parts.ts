/**
 * Writes objects that do not fit into one message. The parts of a document or a long bundle have new names with each
 * write, so they can be written first. One small command then switches to them, and the old parts are deleted last.
 * An agent that fails in between leaves the old or the new object, and some stray parts.
 */

import type { Stamp } from '../../../../protocol/base/id.ts'
import type { Command, DocumentChange, Step } from '../../../../protocol/contract/request.ts'
import { bundleOfLongPart, isOfObject, longPartsOf } from '../../../../protocol/records/bundle.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { type Changes, commandOf } from '../../shared/commit.ts'
import { isPart, partsNamedBy } from './documents.ts'
import type { State } from './state.ts'
import type { Store } from './store.ts'
import type { Plan } from './submit.ts'

/** Each of these commands takes less than half a message. */
const documentsPerCommand = 4
const stepsPerCommand = 10

/** The newest conflicts keep this many parts of the objects that lost, which is up to 64 MiB. */
const lostPartsMax = 1100

export interface Phases {
  /** These write the new parts. */
  readonly before: readonly Command[]
  readonly main: Changes
  /** These delete the old parts. */
  readonly after: readonly Command[]
  /** These delete the new parts, if `main` was refused. */
  readonly undo: readonly Command[]
}

/** A step that sets or deletes one part of a long bundle. */
interface BundlePart {
  readonly isNew: boolean
  readonly deletion: Step
}

export function phasesOf({ documents = [], steps = [] }: Changes): Phases {
  const parts = documents.filter(({ name }) => isPart(name))
  const newParts = parts.filter(({ body }) => body !== null)
  const newSteps = steps.filter((step) => bundlePartIn(step)?.isNew)
  return {
    before: [
      ...inGroups(newParts, documentsPerCommand).map((each) => commandOf([{ documents: each }])),
      ...inGroups(newSteps, stepsPerCommand).map((each) => commandOf([{ steps: each }])),
    ],
    main: {
      documents: documents.filter(({ name }) => !isPart(name)),
      steps: steps.filter((step) => bundlePartIn(step) === undefined),
    },
    after: deletionsOf(
      parts.filter(({ body }) => body === null),
      steps.filter((step) => bundlePartIn(step)?.isNew === false),
    ),
    undo: deletionsOf(newParts, newSteps),
  }
}

function deletionsOf(parts: readonly DocumentChange[], steps: readonly Step[]): Command[] {
  const documents = parts.map(({ name }) => ({ name, body: null }))
  const deletions = steps.map((step) => bundlePartIn(step)!.deletion)
  return [
    ...(documents.length > 0 ? [commandOf([{ documents }])] : []),
    ...(deletions.length > 0 ? [commandOf([{ steps: deletions }])] : []),
  ]
}

function inGroups<T>(items: readonly T[], size: number): T[][] {
  const count = Math.ceil(items.length / size)
  return Array.from({ length: count }, (_, i) => items.slice(i * size, (i + 1) * size))
}

function bundlePartIn(step: Step): BundlePart | undefined {
  if (step.type === 'set-variables') {
    const [[name = '', value] = []] = Object.entries(step.changes as object)
    if (bundleOfLongPart(name) === undefined) return undefined
    return { isNew: value !== null, deletion: deleteVariable(name) }
  }
  if (step.type !== 'set-secret' && step.type !== 'delete-secret') return undefined
  if (bundleOfLongPart(step.name) === undefined) return undefined
  return { isNew: step.type === 'set-secret', deletion: deleteSecret(step.name) }
}

export function deleteVariable(name: string): Step {
  return { type: 'set-variables', changes: { [name]: null }, mayBeAbsent: true, copies: null }
}

export function deleteSecret(name: string): Step {
  return { type: 'delete-secret', name, ifMatch: null, mayBeAbsent: true, copies: null }
}

/** Returns the value of a secret: undefined if it is not set, and null if no key of this agent opens it. */
export function secretValue({ view, backend }: State, name: string): string | null | undefined {
  const secret = view.secret(name)
  return secret && (backend.sealer.open(name, secret.sealed) ?? null)
}

/**
 * Returns by their keys the deletions of the parts from before `until` that belong to no object or conflict.
 *
 * Another agent may have a part without the record that names it, so only the author can tell. An author on the
 * minority side cannot tell either, because the others may have completed its quorum write.
 */
export async function strayParts(store: Store, until: Stamp): Promise<Map<string, Plan>> {
  const { view, backend, documents } = store.state()
  const reading = store.reading()
  if (view.minority() !== undefined) return new Map()
  const isOurs = (key: string): boolean => {
    const record = view.record(key)
    if (record === undefined || record.stamp >= until) return false
    return record.author === backend.self || view.node(record.author) === undefined
  }
  const isStray = (name: string, key: string, read: (of: string) => string | null | undefined) => {
    const bundle = bundleOfLongPart(name)
    if (bundle === undefined || !isOfObject(bundle) || !isOurs(key)) return false
    const head = read(bundle)
    return head !== null && !longPartsOf(bundle, head).includes(name)
  }
  const variables = await reading.filter(view.variables(), ({ name }) =>
    isStray(name, kinds.variable.key(name), (of) => view.variable(of)?.value),
  )
  const secrets = await reading.filter(view.secrets(), ({ name }, state) =>
    isStray(name, kinds.secret.key(name), (of) => secretValue(state, of)),
  )
  const ofConflicts = view.conflicts().flatMap(({ document }) => partsNamedBy(document?.text ?? ''))
  const kept = new Set(ofConflicts.slice(0, lostPartsMax))
  const deletions = new Map<string, Plan>()
  for (const { name } of documents.unusedParts(view))
    if (!kept.has(name) && isOurs(kinds.document.key(name)))
      deletions.set(kinds.document.key(name), { documents: [{ name, body: null }] })
  for (const { name } of variables)
    deletions.set(kinds.variable.key(name), { steps: [deleteVariable(name)] })
  for (const { name } of secrets)
    deletions.set(kinds.secret.key(name), { steps: [deleteSecret(name)] })
  return deletions
}
