/** These routes list automatic deletions, restore their objects, and discard their copies. */
import { boolean, type Infer, list, object } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { nodeName } from '../../api/find.ts'
import { anyText, whole } from '../../api/shapes.ts'
import { allRights } from '../../http/need.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { type DeletionGate, waitingMax } from './gate.ts'
import { type Entry, entriesMax } from './log.ts'

/** Creates the object from its copy, and removes the entry. Rejects with a RequestProblem. */
export type Restore = (entry: Entry) => Promise<void>

const subject = { kind: anyText, name: anyText, reason: anyText }
const deletionSchema = object({
  id: anyText,
  ...subject,
  at: whole,
  node: anyText,
  restorable: boolean(),
})
const deletionsSchema = object({
  items: list(deletionSchema, entriesMax),
  /** These wait at the agent that answers. */
  waiting: list(object({ ...subject, waitsFor: anyText }), waitingMax),
})

export type ShownDeletion = Infer<typeof deletionSchema>
export type Deletions = Infer<typeof deletionsSchema>

const answers = {
  200: { shape: { name: 'Deletion', schema: deletionSchema } },
  ...problemAnswers(404, 503, 507),
}

export function deletionRoutes(
  gate: DeletionGate,
  view: () => ClusterView,
  restore: Restore,
): Route[] {
  const shown = ({ id, kind, name, reason, at, member, bytes }: Entry): ShownDeletion => {
    return { id, kind, name, reason, at, node: nodeName(view(), member), restorable: bytes > 0 }
  }
  const find = (id: string): Entry => {
    const entry = gate.log.entry(id)
    if (entry === undefined) throw new RequestProblem('not-found', `no deletion ${id}`)
    return entry
  }
  return [
    route({
      method: 'GET',
      path: '/v1/deletions',
      need: { role: 'read', subject: 'cluster' },
      summary: 'List the automatic deletions of the last day, and those that wait at this agent',
      answers: { 200: { shape: { name: 'Deletions', schema: deletionsSchema } } },
      handle: (): Deletions => ({
        items: gate.log.entries().slice(0, entriesMax).map(shown),
        waiting: gate.waiting(),
      }),
    }),
    route({
      method: 'POST',
      path: '/v1/deletions/:id/restore',
      need: allRights,
      summary: 'Restore an object that was deleted automatically',
      answers: { ...answers, ...problemAnswers(409, 422) },
      async handle({ params }) {
        const entry = find(params.id!)
        if (entry.bytes === 0)
          throw new RequestProblem('invalid', `no copy is kept of this ${entry.kind}`)
        await restore(entry)
        return shown(entry)
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/deletions/:id',
      need: allRights,
      summary: 'Discard the record of an automatic deletion, and its copy of the object',
      answers,
      async handle({ params }) {
        const entry = find(params.id!)
        await gate.log.remove(entry.id)
        return shown(entry)
      },
    }),
  ]
}
