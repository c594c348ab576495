/** How a new version of a service replaces the running one. */
import { check } from '../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import { fixedPorts, type JobSpec } from '../../../protocol/records/job/job.ts'
import { isWish } from '../../../protocol/routing/wish.ts'
import { askedBy } from '../../../protocol/routing/wishes.ts'
import type { Field } from '../shared/field.ts'
import { durationOf } from '../shared/values.ts'
import { plainOf } from './deploy.ts'
import type { Service } from './stack.ts'

type Update = { readonly [field: string]: unknown }

/** Returns the settings that the file states. Those of `x-starling` win. */
export function statedUpdate({ field }: Service, count: number): Update {
  const config = field.get('deploy', 'update_config')
  const parallel = config?.get('parallelism')?.number()
  const onFailure = config?.get('failure_action')
  const action = onFailure?.oneOf('pause', 'rollback', 'continue')
  if (action === 'continue') onFailure!.warn('A rollout stops when its version has failed.')
  const [monitor, delay] = [durationOf(config?.get('monitor')), config?.get('delay')]
  if (monitor !== undefined)
    delay?.warn('The next instance is replaced when this one has been healthy for `monitor`.')
  const native = field.get('x-starling', 'update')
  if (native?.isMap === false) native.refuse('This must be a map, such as { canary: 1 }.')
  const all = {
    parallel: parallel === 0 ? Math.max(count, 1) : parallel,
    order: config?.get('order')?.oneOf('stop-first', 'start-first'),
    minHealthyTime: monitor ?? durationOf(delay),
    autoRevert: action === undefined || action === 'rollback' ? undefined : false,
    ...(native?.isMap && nativeUpdate(native)),
  }
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
}

function nativeUpdate(update: Field): Update {
  const read = (field: Field): unknown =>
    /^(true|false)$/.test(String(plainOf(field))) ? field.flag() : plainOf(field)
  return Object.fromEntries([...update.entries()].map(([name, field]) => [name, read(field)]))
}

/** Returns undefined unless the job is valid and has a route of the ingress. */
export function routedSpec(job: unknown): JobSpec | undefined {
  const checked = check(submittedJobSchema, job)
  return checked.ok && askedBy(checked.value).some(isWish) ? checked.value : undefined
}

/** Whether a health check guards the new instance, and it needs nothing that the old one holds. */
export function canStartFirst(spec: JobSpec): boolean {
  const { type, tasks, volumes = [], constraints } = spec
  const { checks, docker, resources } = tasks[0]!
  const { mounts = [], devices = [], network } = docker!
  const isExclusive =
    volumes.length + devices.length + fixedPorts(spec).length > 0 ||
    mounts.some(({ readOnly }) => !readOnly) ||
    network === 'host' ||
    Boolean(resources.gpu || resources.gpuShare || resources.cores || resources.devices) ||
    constraints.some(({ operator }) => operator === 'max-per')
  return type === 'service' && checks.length > 0 && !isExclusive
}
