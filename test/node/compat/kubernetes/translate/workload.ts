/** Translates a workload of which a test writes only the parts that it is about. */
import * as assert from 'uvu/assert'
import type { Surroundings } from '../../../../../node/compat/kubernetes/translate/pod.ts'
import { translateWorkload } from '../../../../../node/compat/kubernetes/translate/workload.ts'
import type { JsonObject } from '../../../../../node/compat/shared/json.ts'
import type { JobSpec } from '../../../../../protocol/records/job/job.ts'

export interface Parts {
  readonly kind?: string
  readonly spec?: object
  readonly annotations?: object
  readonly pod?: object
  readonly container?: object
  readonly objects?: readonly object[]
  readonly previous?: JobSpec
  readonly around?: Partial<Surroundings>
}

export function translate({
  kind = 'Deployment',
  objects = [],
  previous,
  around,
  ...parts
}: Parts) {
  const containers = [{ name: 'main', image: 'web:1', ...parts.container }]
  const metadata = { labels: { app: 'web' }, annotations: parts.annotations ?? {} }
  const template = { metadata, spec: { containers, ...parts.pod } }
  const workload = {
    kind,
    metadata: { name: 'web', namespace: 'shop' },
    spec: { template, ...parts.spec },
  }
  return translateWorkload(workload as JsonObject, {
    objects: objects as JsonObject[],
    previous,
    ...around,
  })
}

export function jobOf(parts: Parts): JobSpec {
  const { job, refusals } = translate(parts)
  assert.equal(refusals, [])
  return job!
}
