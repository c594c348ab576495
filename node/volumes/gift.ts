/** Gives a volume to another job, as when a job gets a new name. The data stays where it is. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { JobId } from '../../protocol/base/id.ts'
import type { Reply } from '../../protocol/contract/request.ts'
import type { VolumeView } from '../../protocol/contract/volume-view.ts'
import type { Backend } from '../api/backend.ts'
import { RequestProblem } from '../http/problem.ts'

/** The node of the volume answers within milliseconds, unless it is very busy. */
const patienceMs = 15_000

/**
 * Resolves when this agent has seen that the volume belongs to the job. If the job began earlier, it would get an empty
 * volume. Rejects with a RequestProblem if the job has such a volume already, or the node does not answer.
 */
export async function giveVolume(backend: Backend, volume: VolumeView, job: JobId): Promise<Reply> {
  const { id, member, slot, name } = volume
  const ofJob = () =>
    backend
      .view()
      .volumes()
      .filter((each) => each.job === job && each.state !== 'deleted')
  const rival = ofJob().find((each) => each.id !== id && each.slot === slot && each.name === name)
  if (rival !== undefined)
    throw new RequestProblem(
      'exists',
      `${job} has the volume ${rival.id} in that place: delete it first`,
    )
  const reply = await backend.request({
    type: 'give-volume',
    member,
    volume: id,
    job,
    copies: null,
  })
  const endsAt = performance.now() + patienceMs
  while (reply.ok && !ofJob().some((each) => each.id === id)) {
    if (performance.now() > endsAt)
      throw new RequestProblem(
        'timed-out',
        `the node of volume ${id} has not given it to ${job} yet: try again`,
      )
    await sleep(20)
  }
  return reply
}
