/** `scale`: sets the number of instances of a job. */

import type { Command } from 'commander'
import { handoffTaskOf } from '../../protocol/records/job/handoff.ts'
import { hasVolumesOf } from '../../protocol/records/job/volume.ts'
import type { Job } from '../api/jobs.ts'
import { type CommonOptions, print, readArgument, talking } from './command.ts'
import { jobPath } from './names.ts'
import { type QuorumOptions, quorumOption, quorumQuery } from './quorum.ts'
import { addWaiting, type WaitOptions } from './wait.ts'

type ScaleOptions = CommonOptions & WaitOptions & QuorumOptions

export function addScale(program: Command): void {
  addWaiting(
    talking(program, 'scale <job> <count>', 'Set the number of instances of a job').addOption(
      quorumOption(),
    ),
    'wait until all instances are stable, or until a batch job has ended',
  ).act(async (client, job: string, count: string, options: ScaleOptions) => {
    const body = { count: readArgument('count', count) }
    const before = await client.get<Job>(jobPath(job), quorumQuery(options))
    await client.post(`${jobPath(job)}/scale`, body, quorumQuery(options))
    const hasHandoff = handoffTaskOf(before.spec) !== undefined
    if (hasHandoff) {
      const { undoIfRefused } = await import('./handoff.ts')
      await undoIfRefused(client, before, body.count, options)
    }
    print(`${job} scaled to ${count}\n`)
    const movesData = hasHandoff && body.count > 0 && before.count > 0
    if (hasVolumesOf('slot', before.spec) && !movesData) print(aboutVolumes(before, body.count))
    if (!options.wait) return
    // The command starts faster without the code for waiting.
    const { waitForJob } = await import('./wait-job.ts')
    await waitForJob(client, job, { ...options, anyVersion: true })
  })
}

/** Whoever scales a database may expect its data to follow. */
function aboutVolumes({ id, count: before, handoff }: Job, count: number): string {
  if (count === before) return ''
  const own = 'each instance has its own volumes; data is not copied between instances\n'
  if (count > before) return own
  const withData = Math.max(before, (handoff?.slot ?? 0) + 1)
  return `${own}volumes of stopped instances are kept; \`starling scale ${id} ${withData}\` reuses them\n`
}
