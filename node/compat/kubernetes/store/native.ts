/** A job as an object, where no manifest says what it is: it was submitted, or was changed, from another side. */
import { remembered } from '../../../../protocol/base/remembered.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { withDefaults } from '../objects/defaults.ts'
import {
  type Fields,
  type KubeObject,
  type Labels,
  templateIn,
  without,
  withTemplate,
} from '../objects/object.ts'
import { isLabel } from '../objects/validation.ts'
import { checkFields } from '../schema/check.ts'
import { workloadOf } from '../translate/native.ts'
import { markNames } from './marks.ts'
import { lastPartOf, namespaceOf } from './state.ts'

/** It has the defaults of its kind, and neither a uid nor a time. */
export function objectOfJob(job: JobSpec): KubeObject {
  return JSON.parse(textOfJob(job))
}

/** V8 marks many values of a weak map while it stops the agent. It marks one text far sooner than many objects. */
const textOfJob = remembered((job: JobSpec): string => JSON.stringify(translated(job)))

function translated(job: JobSpec): KubeObject {
  // A batch with parameters has only runs, so it is a CronJob that no time starts.
  const onDemand = job.parameters && !job.schedule && { schedule: { cron: '@dispatch' } }
  const shown = { ...workloadOf({ ...job, ...onDemand }) } as Fields as KubeObject
  const template = templateIn(shown)
  const labels = { ...labelsOf(job), ...template.metadata.labels }
  const metadata = { name: lastPartOf(jobOfRun(job.id)), namespace: namespaceOf(job.id), labels }
  const whole = withTemplate({ ...shown, metadata }, { ...template, metadata: { labels } })
  // It is brought into the form in which a client's copy of it comes back.
  return withDefaults(without(checkFields(whole, whole, 'Ignore').object as KubeObject, 'status'))
}

export function templateOfJob(job: JobSpec): Fields {
  return templateIn(objectOfJob(job))
}

function labelsOf({ labels }: JobSpec): Labels {
  const shown = Object.entries(labels).filter(
    ([key, value]) => isLabel(key, value) && !markNames.includes(key),
  )
  return Object.fromEntries(shown)
}
