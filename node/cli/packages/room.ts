/** Whether a package has room, and the jobs that it needs. Nobody should have to wait to find that out. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import type { WrittenJob } from '../job-file.ts'
import { askPlans } from '../run.ts'

/** An agent that has just started may not know yet what the other nodes have. */
const settlingMs = 5000
const pauseMs = 500
const reasonsMax = 3

/** Throws if a job would wait for one that is neither in the package nor in the cluster. */
export function requireNeeded(
  name: string,
  jobs: readonly { readonly [field: string]: unknown }[],
  present: readonly { readonly id: string }[],
): void {
  const known = [...jobs, ...present].map(({ id }) => id)
  const missing = jobs.flatMap(({ needs }) => needs ?? []).find((id) => !known.includes(id))
  if (missing !== undefined)
    throw new CommandFailure(`${name} needs ${missing}, so nothing is installed`, [
      `install ${missing} first; with --no-wait ${name} is installed anyway, and waits for it`,
    ])
}

/** Rejects if an instance of a new job fits on no node. */
export async function requireRoom(
  client: Client,
  name: string,
  jobs: readonly WrittenJob[],
): Promise<void> {
  const begunAt = Date.now()
  while (true) {
    const plans = await askPlans(client, jobs)
    const created = plans.filter(({ effect }) => effect === 'create')
    const reasons = created.flatMap(({ job, slots }) =>
      slots.flatMap(({ fitsNowhere, waitsFor }) => (fitsNowhere ? [`${job}: ${waitsFor}`] : [])),
    )
    if (reasons.length === 0) return
    if (Date.now() - begunAt > settlingMs)
      throw new CommandFailure(`there is no capacity for ${name}, so nothing is installed`, [
        ...[...new Set(reasons)].slice(0, reasonsMax),
        'with --no-wait it is installed anyway, and waits for a node',
      ])
    await delay(pauseMs)
  }
}
