/** What an app and a pod say about their instances together: networks, roll-outs, restarts, and lost nodes. */
import type { Constraint } from '../../../../protocol/records/job/constraint.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { Notes } from '../../shared/conversion.ts'
import { durationOfSeconds } from '../../shared/mesos/program.ts'
import type { App } from '../schema/app.ts'
import type { Labels } from '../schema/parts.ts'
import { type Kind, markLabel } from './dialect.ts'

/** Marathon waits without an end, for a deployment as for a node. This is ten years. */
export const never = '87600h'
const allAtOnce = 1000
/** Marathon has no such time. Without one, a program that crashes at once would replace good tasks again and again. */
const minHealthyTime = '500ms'

export type Policies = Pick<
  App,
  | 'instances'
  | 'upgradeStrategy'
  | 'unreachableStrategy'
  | 'killSelection'
  | 'backoffSeconds'
  | 'backoffFactor'
  | 'maxLaunchDelaySeconds'
>

/** `pathOf` says where the definition has a field. */
export function policiesOf(
  policies: Policies,
  { hasVolumes, constraints }: { hasVolumes: boolean; constraints: readonly Constraint[] },
  pathOf: (field: keyof Policies) => string,
  notes: Notes,
) {
  const { unreachableStrategy: lost, killSelection, backoffFactor } = policies
  if (![1.15, 2].includes(backoffFactor))
    notes.warn(pathOf('backoffFactor'), 'Starling doubles the delay after each failure.')
  const isOldestFirst = killSelection === 'OLDEST_FIRST'
  if (isOldestFirst)
    notes.warn(
      pathOf('killSelection'),
      'This decides between two tasks with the same instance index. Scaling down always stops the highest indexes.',
    )
  if (lost !== 'disabled' && lost.expungeAfterSeconds > lost.inactiveAfterSeconds)
    notes.warn(
      `${pathOf('unreachableStrategy')}.expungeAfterSeconds`,
      'If a task comes back after it was replaced, either it or its replacement is stopped immediately.',
    )
  const isUnique = constraints.some(({ operator }) => ['unique', 'max-per'].includes(operator))
  const update = updateOf(policies, hasVolumes, isUnique)
  if (isUnique && update.order === 'start-first') notes.warn(pathOf('upgradeStrategy'), sideBySide)
  return {
    ...{ count: policies.instances, constraints },
    update: {
      ...update,
      ...{ minHealthyTime, healthyDeadline: never, progressDeadline: never },
      ...{ autoRevert: false, keepsTrying: true },
    },
    restart: {
      delay: durationOfSeconds(policies.backoffSeconds),
      delayMax: durationOfSeconds(policies.maxLaunchDelaySeconds),
    },
    // A slot waits for its volumes anyway, and it has to go on once they are wiped.
    lostAfter:
      lost === 'disabled'
        ? hasVolumes
          ? '0s'
          : never
        : durationOfSeconds(lost.inactiveAfterSeconds),
    onHeal: isOldestFirst ? 'keep-replacement' : 'keep-original',
  }
}

const sideBySide =
  'A new task may start beside the one that it replaces, in spite of UNIQUE or MAX_PER. With a lower ' +
  'minimumHealthCapacity the old one stops first.'

function updateOf(
  { upgradeStrategy, instances }: Policies,
  hasVolumes: boolean,
  isUnique: boolean,
) {
  const { minimumHealthCapacity: least, maximumOverCapacity: over } = upgradeStrategy
  const minHealthy = `${Math.ceil(Number((100 * least).toFixed(6)))}%`
  const spare = instances - Math.ceil(instances * least)
  // Where the two numbers leave no way, Marathon goes beyond one of them by one task.
  if (hasVolumes && spare === 0) return { order: 'stop-first', parallel: 1 }
  if (over === 0 && least === 0) return { order: 'stop-all-first', parallel: allAtOnce, minHealthy }
  if (hasVolumes || ((over === 0 || isUnique) && spare > 0))
    return { order: 'stop-first', parallel: Math.min(spare, allAtOnce), minHealthy }
  const surge = over === 1 ? allAtOnce : Math.max(1, Math.floor(instances * over))
  return { order: 'start-first', parallel: Math.min(surge, allAtOnce), minHealthy }
}

/** Returns the one mode of the networks. */
export function modeOf(
  networks: App['networks'],
  hasImages: boolean,
  notes: Notes,
  path = 'networks',
) {
  const { mode = 'host' } = networks[0] ?? {}
  if (networks.some((each) => each.mode !== mode))
    notes.refuse(path, 'All networks must have the same mode.')
  if (mode !== 'host' && !hasImages)
    notes.refuse(path, 'A task without an image has the network of its node. Write host.')
  const text = 'Starling has one network for all, and publishes each port of a task on its node.'
  for (const [i, { name, labels = {} }] of networks.entries())
    if (mode === 'container' || name !== undefined || Object.keys(labels).length > 0)
      notes.warn(`${path}[${i}]`, text)
  return mode
}

/** Other doors and the packages keep their own notes in such labels. */
const reserved = /^(package($|\.)|kubernetes\.(object|template|job)$|dcos\.kind$)/
const labelLength = 256

/** A long value is cut and not left out, because the ingress refuses a port whose labels it does not know. */
export function jobLabelsOf(labels: Labels, kind: Kind, notes: Notes, path = 'labels'): Labels {
  const kept = Object.entries(labels).flatMap(([name, value]) => {
    if (name.startsWith('HAPROXY_') && value.length > labelLength)
      notes.warn(
        `${path}.${name}`,
        `Starling's ingress reads only ${labelLength} characters of this.`,
      )
    if (!reserved.test(name))
      return [[name, value.length > labelLength ? `${value.slice(0, labelLength - 1)}…` : value]]
    return (
      notes.warn(`${path}.${name}`, 'Starling uses this name, so the job does not get it.') ?? []
    )
  })
  return { ...Object.fromEntries(kept), [markLabel]: kind }
}

export function pictureOfLabels({ labels }: JobSpec): Labels {
  return Object.fromEntries(Object.entries(labels).filter(([name]) => !reserved.test(name)))
}

export function warnOfRole(role: string, id: string, notes: Notes): void {
  if (!['*', 'slave_public', id.split('/')[0]].includes(role))
    notes.warn('role', 'Starling has no Mesos roles; `starling quotas` limits a group.')
}
