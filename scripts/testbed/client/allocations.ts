/** Allocations with all that the API says of how their tasks fare. */
import * as assert from 'uvu/assert'
import type { LocalAgent } from '../../cluster/cluster.ts'
import type { AllocationShape } from './shapes.ts'

export interface Task {
  readonly name: string
  readonly state: string
  readonly restarts: number
  readonly pid?: number
  readonly containerId?: string
  readonly exitCode?: number
  readonly reason?: string
}

export interface Allocation extends AllocationShape {
  readonly tasks: readonly Task[]
  readonly reason?: string
}

/** All that are kept, ended ones too; none while the agent has not heard of the job. */
export async function allocationsOf(from: LocalAgent, id: string): Promise<Allocation[]> {
  const answer = await from.request(
    'GET',
    `/v1/jobs/${encodeURIComponent(id)}/allocations?limit=1000`,
  )
  return answer.ok ? ((await answer.json()) as { items: Allocation[] }).items : []
}

export async function submit(to: LocalAgent, job: object): Promise<void> {
  const answer = await to.request('POST', '/v1/jobs', job)
  assert.is(answer.status, 201, await answer.text())
}

export async function logsOf(from: LocalAgent, { id }: { id: string }, task = 'main') {
  return (await from.request('GET', `/v1/allocations/${id}/logs?task=${task}`)).text()
}
