/** The sentence that the list of jobs opens with: which of them need somebody, and how many there are. */

import type { BriefJob } from '../../api/jobs.ts'
import { counted, whole } from '../../client/units.ts'
import { compareStates, type State } from '../parts/states.ts'
import { conditionOf } from './condition.ts'
import { isEndedRun } from './folders.ts'

export interface Summary {
  readonly state: State
  readonly say: string
  readonly more: string
}

export function summary(all: readonly BriefJob[]): Summary {
  const jobs = all
    .filter((job) => !isEndedRun(job))
    .map((job) => ({ job, ...conditionOf(job) }))
    .sort((a, b) => compareStates(a.state, b.state))
  const count = (wanted: State) => jobs.filter(({ state }) => state === wanted).length
  const live = jobs.reduce((sum, { job }) => sum + job.live, 0)
  const [failing, waiting, working] = [count('failing'), count('waiting'), count('working')]
  const size = `${counted(jobs.length, 'job')} with ${counted(live, 'instance')}.`
  const idle = jobs.filter(({ job, state }) => state === 'gone' && job.count === 0).length
  const without = idle === 0 ? '' : ` ${whole(idle)} scaled to zero.`
  const atWork = working === 0 ? '' : ` ${whole(working)} in progress.`
  const [worst] = jobs
  if (worst === undefined || failing + waiting === 0)
    return { state: 'healthy', say: 'All jobs are healthy.', more: size + atWork + without }
  const { state, job, text } = worst
  if (failing + waiting === 1)
    return { state, say: `${job.id}: ${text}.`, more: size + atWork + without }
  const parts = [
    failing > 0 && `${counted(failing, 'job')} failing`,
    waiting > 0 && `${counted(waiting, 'job')} pending`,
  ]
  return { state, say: `${parts.filter(Boolean).join(', ')}.`, more: size + atWork + without }
}
