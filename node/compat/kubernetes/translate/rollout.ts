/** How the pods of a workload are replaced: its strategy, and the disruption budgets that select it. */
import { limits } from '../../../../protocol/base/limits.ts'
import { forEver, type JobDraft, seconds } from './draft.ts'
import type { Fields } from './fields.ts'
import { nameOf, objectsOf, type Pod, requireNewAgents, selects } from './pod.ts'

type Update = NonNullable<JobDraft['update']>
/** A number of pods, or a share of them such as `25%`. */
type Amount = number | string

const parallelMax = 1000

/** `isExclusive`: the old pod of a slot has to stop first, because of a volume or a port of the node. */
export function readRollout(pod: Pod, isExclusive: boolean): Update {
  const { kind, owner } = pod
  const deadline =
    kind === 'Deployment' ? (owner.integer('progressDeadlineSeconds') ?? 600) : undefined
  const strategy = withBudgets(strategyOf(pod, isExclusive), pod, isExclusive)
  // Kubernetes never goes back by itself, and never gives up a pod that is not ready.
  return {
    ...strategy,
    ...(staysPut(pod) && { rebalance: false }),
    minHealthyTime: seconds(owner.integer('minReadySeconds') ?? 0),
    healthyDeadline: forEver,
    progressDeadline: seconds(deadline) ?? forEver,
    autoRevert: false,
  }
}

/** The descheduler looks only at whether this annotation is there. */
function staysPut({ annotations }: Pod): boolean {
  return Object.hasOwn(annotations, 'descheduler.alpha.kubernetes.io/prefer-no-eviction')
}

function strategyOf(pod: Pod, isExclusive: boolean): Update {
  const { kind, owner, count } = pod
  if (kind === 'Pod') return { order: 'stop-first' }
  if (kind === 'StatefulSet' || kind === 'DaemonSet')
    return oneByOne(owner.child('updateStrategy'), pod)
  const strategy = owner.child('strategy')
  if (strategy.oneOf('type', 'RollingUpdate', 'Recreate') === 'Recreate')
    return { order: 'stop-all-first', parallel: parallelMax }
  const rolling = strategy.child('rollingUpdate')
  const [surge = '25%', unavailable = '25%'] = ['maxSurge', 'maxUnavailable'].map((name) =>
    amountIn(rolling, name),
  )
  const [more, fewer] = [podsOf(surge, count, Math.ceil), podsOf(unavailable, count, Math.floor)]
  if (isExclusive || podsOf(surge, 100, Math.ceil) === 0)
    return { order: 'stop-first', parallel: bounded(fewer) }
  return { parallel: bounded(more), minHealthy: allBut(unavailable, count) }
}

function oneByOne(strategy: Fields, pod: Pod): Update {
  const { kind, count } = pod
  const manual = strategy.oneOf('type', 'RollingUpdate', 'OnDelete') === 'OnDelete'
  const rolling = strategy.child('rollingUpdate')
  const partition = kind === 'StatefulSet' ? (rolling.integer('partition') ?? 0) : 0
  if (manual) requireNewAgents(pod, strategy, 'type')
  else if (partition > 0) requireNewAgents(pod, rolling, 'partition')
  rolling.ignore('maxSurge', 'the old pod of a node stops first', 0, '0%')
  return {
    order: 'stop-first',
    ...(manual
      ? { manual }
      : partition > 0 && { partition: Math.min(partition, limits.slotsPerJob) }),
    parallel: bounded(podsOf(amountIn(rolling, 'maxUnavailable') ?? 1, count, Math.ceil)),
  }
}

/**
 * A job has one promise for roll-outs and drains. So a budget also holds up roll-outs, and where the old pod has to
 * stop first it has to let one go.
 */
function withBudgets(update: Update, pod: Pod, isExclusive: boolean): Update {
  const { count, labels, type, owner } = pod
  const stopsFirst = isExclusive || update.order !== undefined
  let { minHealthy } = update
  for (const budget of type === 'service' ? objectsOf(pod, 'PodDisruptionBudget') : []) {
    const spec = budget.child('spec')
    if (!selects(spec.child('selector'), labels)) continue
    let wanted =
      amountIn(spec, 'minAvailable') ?? allBut(amountIn(spec, 'maxUnavailable') ?? count, count)
    const most = update.order === 'stop-all-first' ? 0 : Math.max(0, count - 1)
    if (stopsFirst && podsOf(wanted, count, Math.ceil) > most) {
      // A bare Pod has no replicas, and its eviction is checked against the budget itself.
      if (pod.kind !== 'Pod')
        owner.warn(
          'replicas',
          `is not kept as the budget ${nameOf(budget)} asks, since no pod could be replaced then: ` +
            `a drain leaves ${most} pods`,
        )
      wanted = most
    }
    const kept = minHealthy ?? (stopsFirst ? count - (update.parallel ?? 1) : count)
    if (podsOf(wanted, count, Math.ceil) > podsOf(kept, count, Math.ceil)) minHealthy = wanted
  }
  return { ...update, minHealthy }
}

function amountIn(fields: Fields, name: string): Amount | undefined {
  const amount = fields.numberOrText(name)
  if (amount === undefined || /^\d+%?$/.test(String(amount)))
    return /^\d+$/.test(String(amount)) ? Number(amount) : amount
  return fields.refuse(name, 'must be a number, or a percentage such as 25%')
}

function podsOf(amount: Amount, count: number, round: (pods: number) => number): number {
  return typeof amount === 'number' ? amount : round((Number.parseInt(amount, 10) * count) / 100)
}

/** A share stays one, so that it also holds after `starling scale`. */
function allBut(amount: Amount, count: number): Amount {
  if (amount === 0) return '100%'
  return typeof amount === 'number'
    ? Math.max(0, count - amount)
    : `${Math.max(0, 100 - Number.parseInt(amount, 10))}%`
}

function bounded(pods: number): number {
  return Math.min(Math.max(1, pods), parallelMax)
}
