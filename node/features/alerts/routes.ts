/** These routes list the current problems, and set the receivers of alerts. */
import PQueue from 'p-queue'
import { limits } from '../../../protocol/base/limits.ts'
import { type Infer, list, object } from '../../../protocol/base/schema.ts'
import { anyText, toWritten, writtenShape } from '../../api/shapes.ts'
import { checkBody } from '../../http/body.ts'
import { allRights } from '../../http/need.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { signalOf } from '../../http/stream.ts'
import { type Finding, findingSchema } from '../doctor/rules/facts.ts'
import type { Send } from './notifier.ts'
import {
  type Receiver,
  type Receivers,
  receiverFields,
  receiverName,
  receiversMax,
} from './receivers.ts'

const problemsMax = 16 * limits.members

const alertsSchema = object({
  problems: list(findingSchema, problemsMax),
  /** The rest of a URL may be a password. */
  receivers: list(object({ name: anyText, type: anyText, host: anyText }), receiversMax),
})

export type Alerts = Infer<typeof alertsSchema>

const changeSchema = object(receiverFields)
const path = '/v1/alerts/receivers/:name'
const written = { 200: { shape: writtenShape }, ...problemAnswers(409, 503, 507) }

async function readAll(receivers: Receivers): Promise<Receiver[]> {
  const all = await receivers.readLatest()
  if (all !== undefined || !receivers.exists()) return all ?? []
  throw new RequestProblem('overloaded', 'this node cannot decrypt the receivers: ask another one')
}

/** Applies one change at a time. Two requests that read the same list would overwrite each other. */
function changerOf(receivers: Receivers) {
  const changes = new PQueue({ concurrency: 1 })
  return (edit: (all: Receiver[]) => Receiver[]) =>
    changes.add(async () => {
      const edited = edit(await readAll(receivers))
      return toWritten(await receivers.write(edited.length === 0 ? undefined : edited))
    })
}

export function alertRoutes(
  receivers: Receivers,
  listProblems: () => Promise<Finding[]>,
  send: Send,
): Route[] {
  const change = changerOf(receivers)
  return [
    route({
      method: 'GET',
      path: '/v1/alerts',
      need: { role: 'read', subject: 'cluster' },
      summary: 'List the current problems, and the receivers of alerts',
      answers: { 200: { shape: { name: 'Alerts', schema: alertsSchema } } },
      handle: async (): Promise<Alerts> => ({
        problems: (await listProblems()).slice(0, problemsMax),
        receivers: (receivers.read() ?? []).map(({ name, type, url }) => {
          return { name, type, host: new URL(url).host }
        }),
      }),
    }),
    route({
      method: 'PUT',
      path,
      need: allRights,
      summary: 'Add or replace a receiver of alerts. It has to accept a test message',
      body: { name: 'AlertReceiver', schema: changeSchema },
      answers: { ...written, ...problemAnswers(400, 413, 415, 422) },
      async handle({ params, body, reply }) {
        const name = checkBody('name', receiverName, params.name)
        const receiver = { name, ...checkBody('receiver', changeSchema, body) }
        const failure = await send(receiver, { firing: [], resolved: [] }, signalOf(reply))
        if (failure !== undefined)
          throw new RequestProblem(
            'invalid',
            `the test message failed, so nothing was changed: ${failure}`,
          )
        return await change((all) => {
          const others = all.filter((each) => each.name !== name)
          if (others.length >= receiversMax)
            throw new RequestProblem(
              'invalid',
              `there are ${receiversMax} receivers: remove one first`,
            )
          return [...others, receiver]
        })
      },
    }),
    route({
      method: 'DELETE',
      path,
      need: allRights,
      summary: 'Remove a receiver of alerts',
      answers: { ...written, ...problemAnswers(404) },
      handle: ({ params }) =>
        change((all) => {
          const others = all.filter(({ name }) => name !== params.name)
          if (others.length === all.length)
            throw new RequestProblem('not-found', `no receiver ${params.name}`)
          return others
        }),
    }),
  ]
}
