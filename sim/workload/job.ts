/** Draws jobs as users would submit them, with the sizes that a scenario gives. */

import type { Random } from '../../protocol/base/random.ts'
import { drawn } from '../base/distribution.ts'
import { countRange, durationRangeUs, durationUs, sharePpm } from '../base/quantity.ts'
import { harmfulEnv } from '../machine/harm.ts'
import { healthyAfter, ignoresStop } from '../machine/task-life.ts'
import type { ArrivalsShape, JobsShape } from '../scenario/workload-shape.ts'

export type Sizes = Pick<
  JobsShape | ArrivalsShape,
  | 'type'
  | 'count'
  | 'cpu'
  | 'memory'
  | 'gpu'
  | 'gpuShare'
  | 'cores'
  | 'devices'
  | 'sizes'
  | 'ports'
  | 'services'
  | 'constraints'
  | 'runs'
  | 'lifetimes'
  | 'ownAddress'
  | 'inPlace'
  | 'results'
  | 'singleton'
  | 'reserves'
  | 'onLost'
  | 'volumeNames'
  | 'sharesVolume'
  | 'healthyAfter'
  | 'priority'
  | 'minHealthy'
  | 'stopGrace'
  | 'handoff'
  | 'folder'
  | 'takesMachineDown'
  | 'setting'
  | 'fields'
  | 'group'
>

/** The sizes of a job if nobody gives them. */
export const usualSizes = {
  type: 'service' as const,
  count: '1..6',
  cpu: '50..400',
  memory: '32..512',
  sizes: 'even' as const,
  ports: '50%',
  constraints: [],
  lifetimes: 'even' as const,
}

/** The name of the variable and of the secret that jobs with a `setting` have. */
export const settingName = 'setting'

export interface DrawnJob {
  readonly spec: { readonly [field: string]: unknown }
  readonly count: number
  /** The sum over all slots. */
  readonly cpu: number
  readonly memory: number
  readonly runsUs: number | undefined
}

export function drawJob(id: string, sizes: Sizes, random: Random): DrawnJob {
  const count = drawn(random, countRange(sizes.count), sizes.sizes)
  const cpu = drawn(random, countRange(sizes.cpu), sizes.sizes)
  const memory = drawn(random, countRange(sizes.memory), sizes.sizes)
  const runsUs =
    sizes.runs === undefined
      ? undefined
      : drawn(random, durationRangeUs(sizes.runs), sizes.lifetimes)
  const hasService = drawsShare(sizes.services, random)
  const hasPort = drawsShare(sizes.ports, random) || hasService
  const healthyUs = sizes.healthyAfter && drawn(random, durationRangeUs(sizes.healthyAfter), 'even')
  const isChecked = typeof healthyUs === 'number'
  const purposes = [...(isChecked ? ['readiness'] : []), ...(sizes.handoff ? ['alert'] : [])]
  const [command, edition] = [sleepCommand(runsUs), String(random.below(1_000_000))]
  const result = sizes.results && { resultFile: '/result' }
  const program = sizes.inPlace
    ? { docker: { image: `app:${edition}`, args: command, inPlace: true, ...result } }
    : { process: { command, ...(sizes.ownAddress && { ownAddress: true }) } }
  const task = {
    name: 'main',
    ...program,
    env: {
      ...(!sizes.inPlace && { EDITION: edition }),
      ...drawHarm(sizes, random),
      ...(isChecked && { [healthyAfter]: String(Math.floor(healthyUs / 1000)) }),
    },
    checks: purposes.map((purpose) => ({ type: 'command', command: ['true'], for: purpose })),
    resources: {
      ...(sizes.reserves ? { cpu: 0, memory: 0 } : { cpu, memory }),
      ...drawDevices(sizes, random),
    },
    ...(sizes.setting && { files: [fileWith(sizes.setting)] }),
    ...(sizes.handoff && { handoff: ['wait', String(durationUs(sizes.handoff) / 1000)] }),
    ...(sizes.handoff && { afterStart: ['true'] }),
    ports: hasPort ? [{ name: 'http' }] : [],
  }
  const constraints = sizes.constraints.map((each) => ({ ...each, operator: '=' }))
  const spec = {
    id,
    type: sizes.type,
    count,
    tasks: [sizes.stopGrace ? slowToStop(task, durationUs(sizes.stopGrace) / 1000) : task],
    ...(hasService && { services: [{ name: id.split('/').at(-1), port: 'http' }] }),
    ...(constraints.length > 0 && { constraints }),
    ...(sizes.priority !== undefined && { priority: sizes.priority }),
    ...(sizes.minHealthy && { update: { minHealthy: sizes.minHealthy } }),
    ...(sizes.singleton && { singleton: true }),
    ...(sizes.reserves && { reservation: { cpu, memory } }),
    ...(sizes.onLost && { volumes: drawVolumes(sizes, random) }),
    ...(drawsShare(sizes.sharesVolume, random) && {
      volumes: [{ name: 'data', size: 100, sharedAs: id }],
    }),
    ...sizes.fields,
  }
  return { spec, count, cpu: count * cpu, memory: count * memory, runsUs }
}

function drawsShare(share: Sizes['ports'] | undefined, random: Random): boolean {
  return share !== undefined && random.chance(sharePpm(share), 1_000_000)
}

function drawVolumes({ onLost, volumeNames = [] }: Sizes, random: Random): object[] {
  const names =
    volumeNames.length === 0
      ? ['data']
      : random.sample(volumeNames, 1 + random.below(volumeNames.length)).sort()
  return names.map((name) => ({ name, size: 100, onLost }))
}

function fileWith(setting: 'variable' | 'secret'): object {
  const text = `{starling.${setting === 'secret' ? 'secret' : 'var'}.${settingName}}`
  return { path: 'setting', text, onChange: 'restart' }
}

function drawHarm({ takesMachineDown: harm }: Sizes, random: Random): object {
  if (harm === undefined || !random.chance(sharePpm(harm.share), 1_000_000)) return {}
  return harmfulEnv({ afterUs: durationUs(harm.after), forUs: durationUs(harm.for) })
}

function drawDevices(sizes: Sizes, random: Random) {
  const amounts = (['gpu', 'gpuShare', 'cores'] as const).flatMap((name) =>
    sizes[name] === undefined ? [] : [[name, drawn(random, countRange(sizes[name]), sizes.sizes)]],
  )
  return { ...Object.fromEntries(amounts), ...(sizes.devices && { devices: sizes.devices }) }
}

/** The command of a task that ends after this time. The simulated runtime knows `sleep` (machine/task-life.ts). */
export function sleepCommand(runsUs: number | undefined): string[] {
  return ['sleep', runsUs === undefined ? 'infinity' : String(Math.ceil(runsUs / 1000) / 1000)]
}

/** Returns the task as one that runs on until it is killed. */
export function slowToStop(task: { readonly env?: object }, graceMs: number): object {
  return { ...task, stopGrace: `${Math.ceil(graceMs)}ms`, env: { ...task.env, [ignoresStop]: '1' } }
}
