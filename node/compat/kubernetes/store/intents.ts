/**
 * Orders the writes of different objects that compete for one thing, such as a disruption budget or a node port.
 *
 * Each such thing has a document that lists the recent intents to write. A request adds its intent with a conditional
 * write, and only if it was planned with the outcome of all the others. Then it writes its object as usual.
 *
 * A shared lock alone is not enough. It would not bring the other objects, and would replace the object's own lock.
 */
import { fingerprint } from '../../../../protocol/base/hash.ts'
import type { Millis, Stamp } from '../../../../protocol/base/id.ts'
import {
  type DocumentChange,
  isOutcomeUnknown,
  type Problem,
} from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Backend } from '../../../api/backend.ts'
import { anyNumber, having, many, unlimitedText } from '../../../base/json/shapes.ts'
import { commandOf } from '../../shared/commit.ts'
import { pack, unpack } from '../../shared/documents.ts'
import type { Plan } from './submit.ts'

export const intentsPrefix = 'k8s-intents:'
/** By then the write has reached every connected agent, or its agent has failed. */
const keptMs = 30_000
const intentsMax = 128
/** One write has at most 256 records. */
const contestedMax = 128
const withdrawalsMax = 3

interface Intent {
  /** The record that will be written. The outcome is known to an agent that has a version after `stamp`. */
  readonly key: string
  readonly stamp: Stamp
  readonly at: Millis
}

interface IntentList {
  readonly name: string
  readonly ifStamp: Stamp
  readonly intents: readonly Intent[]
}

const intentsSchema = many(having({ key: unlimitedText, stamp: anyNumber, at: anyNumber }))

/** Calls `write` if the plan has seen all competing writes. There must be no `await` between planning and this call. */
export async function withIntent(
  backend: Backend,
  plan: Plan,
  write: () => Promise<Problem | undefined>,
): Promise<Problem | undefined> {
  const key = plan.contested?.length ? keyOf(plan) : undefined
  if (key === undefined) return write()
  const view = backend.view()
  const stampOf = (of: string): Stamp => view.record(of)?.stamp ?? 0
  const lists = listsOf(view, plan)
  // Writes of the same object are ordered by its own lock.
  const unseen = lists
    .flatMap(({ intents }) => intents)
    .filter((each) => each.key !== key && stampOf(each.key) <= each.stamp)
  if (unseen.length > 0) {
    const keys = [...new Set(unseen.map((each) => each.key))].slice(0, intentsMax)
    await Promise.all(keys.map((each) => backend.request({ type: 'read-latest', key: each })))
    return { code: 'version-mismatch', detail: 'a competing write is in progress' }
  }
  const own = { key, stamp: stampOf(key), at: Math.floor(view.time()) }
  const refused = await update(backend, lists, (intents) => [...intents, own].slice(-intentsMax))
  if (refused !== undefined) return refused
  const problem = await write()
  if (problem !== undefined && !isOutcomeUnknown(problem)) await withdraw(backend, plan, own)
  return problem
}

/** If this fails, the intent expires. */
async function withdraw(backend: Backend, plan: Plan, own: Intent): Promise<void> {
  const others = (intents: readonly Intent[]) =>
    intents.filter(({ key, at }) => key !== own.key || at !== own.at)
  for (let i = 0; i < withdrawalsMax; i++) {
    const problem = await update(backend, listsOf(backend.view(), plan), others)
    if (problem?.code !== 'version-mismatch') return
  }
}

/** Returns undefined if the plan writes no object. */
function keyOf({ documents = [], steps = [] }: Plan): string | undefined {
  const document = documents.find(({ ifStamp }) => ifStamp !== undefined)
  if (document !== undefined) return kinds.document.key(document.name)
  const deletion = steps.find((step) => step.type === 'delete-job')
  return deletion && kinds.spec.key(deletion.job)
}

function listsOf(view: ClusterView, { contested }: Plan): IntentList[] {
  return [...new Set(contested)].slice(0, contestedMax).map((thing) => {
    const name = intentsPrefix + fingerprint(thing)
    const record = view.record(kinds.document.key(name))
    if (record === undefined || record.body === null) return { name, ifStamp: 0, intents: [] }
    const text = kinds.document.read(record.body)?.text ?? ''
    const all = (unpack(text, intentsSchema) ?? []) as Intent[]
    const intents = all.filter(({ at }) => Math.abs(view.time() - at) < keptMs)
    return { name, ifStamp: record.stamp, intents }
  })
}

async function update(
  backend: Backend,
  lists: readonly IntentList[],
  change: (intents: readonly Intent[]) => Intent[],
): Promise<Problem | undefined> {
  const documents = lists.map(
    ({ name, ifStamp, intents }): DocumentChange => ({
      name,
      ifStamp,
      body: { text: pack(change(intents))! },
    }),
  )
  const command = { ...commandOf([{ documents }]), lock: 'kubernetes' }
  const reply = await backend.request(command)
  return reply.ok ? undefined : reply.problem
}
