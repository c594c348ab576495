/** What an agent says of all that is stored. The recorder and the test ask in the same way. */
import type { LocalAgent } from '../../cluster/cluster.ts'
import { questions } from './workload.ts'

type Item = { readonly [field: string]: unknown }

export interface Answers {
  /** By path. A route that the release lacks is left out. */
  readonly items: { [path: string]: Item[] }
  /** By allocation: the lines that its task has printed. */
  readonly logs: { [allocation: string]: string[] }
}

export async function answersOf(agent: LocalAgent): Promise<Answers> {
  const answers: Answers = { items: {}, logs: {} }
  for (const [path, fields] of Object.entries(questions)) {
    const answer = await agent.request('GET', path)
    if (!answer.ok) continue
    const { items } = (await answer.json()) as { items: Item[] }
    answers.items[path] = items
      .map((item) => Object.fromEntries(fields.map((field) => [field, item[field] ?? null])))
      .sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1))
  }
  for (const { id: job } of answers.items['/v1/jobs'] ?? []) {
    const path = `/v1/jobs/${encodeURIComponent(String(job))}/allocations`
    for (const { id } of (await agent.get<{ items: { id: string }[] }>(path)).items) {
      const log = await agent.request('GET', `/v1/allocations/${encodeURIComponent(id)}/logs`)
      answers.logs[id] = log.ok ? (await log.text()).split('\n').slice(0, -1) : []
    }
  }
  return answers
}
