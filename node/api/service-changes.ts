/** Carries subscriptions to services between agents, as long polls. */
import type { MemberId } from '../../protocol/base/id.ts'
import { readJson } from '../base/json/shapes.ts'
import { within } from '../base/within.ts'
import { readBytes } from '../http/body.ts'
import { texts } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { type Route, route } from '../http/route.ts'
import { signalOf } from '../http/stream.ts'
import { type Answer, answersSchema, type Tags } from '../tasks/services/resolver/answer.ts'
import { pollMs } from '../tasks/services/resolver/holder.ts'
import type { Backend } from './backend.ts'
import { ask } from './proxy.ts'

const path = '/v1/service-changes'
const answerMs = 3000
/** About 30,000 endpoints. */
const answerBytesMax = 8 * 1024 * 1024

export function subscriptionRoute(backend: Backend): Route {
  return route({
    method: 'GET',
    path,
    need: { role: 'admin', subject: 'cluster' },
    summary: 'Internal: wait until services differ from what another agent has, and list them',
    query: { have: texts('The tag of the last answer, a dot, and the name of a service.') },
    answers: {
      200: { shape: { name: 'ServiceChanges', schema: answersSchema } },
      ...problemAnswers(503),
    },
    endless: true,
    async handle({ query: { have = [] }, reply }) {
      if (have.length === 0) return { items: [] }
      const pairs = have.map((each) => each.split(/\.(.*)/s))
      const tags = new Map(pairs.map(([tag = '', name = '']) => [name, tag]))
      const items = await backend.resolver?.holder.answer(tags, signalOf(reply))
      if (items !== undefined) return { items }
      throw new RequestProblem('not-ready', 'this node is behind or busy; ask another one')
    },
  })
}

/** Resolves with undefined if the member gives no valid answer in time. */
export async function askHolder(
  backend: Backend,
  member: MemberId,
  tags: Tags,
  signal: AbortSignal,
): Promise<Answer[] | undefined> {
  const query = new URLSearchParams(
    [...tags].map(([name, tag]): [string, string] => ['have', `${tag}.${name}`]),
  )
  const limitMs = [...tags.values()].includes('') ? answerMs : pollMs + answerMs
  try {
    const answer = await ask(backend, member, `${path}?${query}`, signal, limitMs)
    const body = await within(readBytes(answer, answerBytesMax), answerMs, () => '').finally(() =>
      answer.destroy(),
    )
    return readJson(body.toString(), answersSchema)?.items
  } catch {
    return undefined
  }
}
