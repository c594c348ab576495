/** What is installed: jobs whose labels name the same installation of a package. */

import type { BriefJob } from '../../api/jobs.ts'
import { dependentsOf } from '../../features/packages/dependents.ts'
import { type Installation, installationOf, optionsIn } from '../../features/packages/labels.ts'
import { conditionOf } from '../jobs/condition.ts'
import { compareStates, type State } from '../parts/states.ts'

export interface Installed extends Installation {
  readonly jobs: readonly BriefJob[]
  /** The ids of other jobs that need one of these. */
  readonly dependents: readonly string[]
  /** The values are texts, as the person wrote them who installed the package. */
  readonly options: { readonly [option: string]: string }
}

export function installationsAmong(jobs: readonly BriefJob[]): Installed[] {
  const found = jobs.flatMap((job) => {
    const installation = installationOf(job.id, job.labels)
    return installation === undefined ? [] : [{ ...installation, job }]
  })
  const grouped = [...Map.groupBy(found, ({ name }) => name).values()]
  return grouped.map((same) => {
    const { job, ...installation } = same[0]!
    const own = same.map((each) => each.job)
    const ids = own.map(({ id }) => id)
    const dependents = dependentsOf(ids, jobs)
    return { ...installation, options: optionsIn(job.labels), jobs: own, dependents }
  })
}

/** That of its worst job. */
export function stateOf({ jobs }: Installed): State {
  return jobs.map((job) => conditionOf(job).state).sort(compareStates)[0]!
}

export function sentenceOn(installed: Installed): string {
  return `${installed.name}: ${wordsOn(installed)}.`
}

/** What keeps it from being up, or that it is. */
export function wordsOn({ jobs }: Installed): string {
  const [worst] = jobs.map(conditionOf).sort((a, b) => compareStates(a.state, b.state))
  return worst!.state === 'healthy' ? 'running' : worst!.text
}
