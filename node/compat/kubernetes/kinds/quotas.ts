/** ResourceQuotas, which become the limit of their folder, and PriorityClasses, which give jobs their priority. */
import type { Step } from '../../../../protocol/contract/request.ts'
import type { Quota } from '../../../../protocol/records/quota.ts'
import type { KubeObject } from '../objects/object.ts'
import { invalid } from '../objects/refusals.ts'
import { canonicalQuantity } from '../schema/quantity.ts'
import type { State } from '../store/state.ts'
import { Fields, noRemarks } from '../translate/fields.ts'
import { folderOf } from '../translate/names.ts'
import { amountOf, inUnits, mib } from '../translate/resources.ts'
import { priorityOfValue } from '../translate/scheduling.ts'
import { age } from './columns.ts'
import { type Resource, storedKind, withStatus } from './resource.ts'

type Limit = NonNullable<Quota['limit']>

const cpu = ['cpu', 0.001, 'm'] as const
const memory = ['memory', mib, 'Mi'] as const
const disk = ['disk', mib, 'Mi'] as const
const pods = ['instances', 1, ''] as const

/** Each has the measure of a quota, its size in the units of Kubernetes, and the suffix for that size. */
const enforced = new Map<string, readonly [keyof Limit, number, string]>(
  Object.entries({
    ...{ cpu, 'requests.cpu': cpu, memory, 'requests.memory': memory },
    ...{ 'ephemeral-storage': disk, 'requests.ephemeral-storage': disk },
    ...{ pods, 'count/pods': pods, 'requests.nvidia.com/gpu': ['gpu', 1, ''] as const },
  }),
)

const stored = storedKind('v1', 'ResourceQuota', 'resourcequotas')

export const resourceQuotas: Resource = {
  ...stored,
  shortNames: ['quota'],
  columns: [['Request', requestsOf], age],
  objectsAt: (state, stem) =>
    stored.objectsAt(state, stem).map((held) => withStatus(held, statusOf(state, held.object))),
  write: (state, object, held) => ({
    ...stored.write(state, object),
    steps: stepsFor(state, object, held?.object),
    contested: [`quota ${object.metadata.namespace}`],
    warnings: warningsAbout(object),
  }),
  // An admin may have deleted the limit with `starling quotas`.
  isOutOfForce: (object) => namesIn(object).some((name) => !object.status?.hard?.[name]),
  // Whoever may submit may delete a namespace and make it again, which must not lift its limit.
  remove: (state, held, { isWithNamespace }) => ({
    ...stored.remove(state, held),
    steps: isWithNamespace ? [] : stepsFor(state, undefined, held.object),
    contested: [`quota ${held.object.metadata.namespace}`],
  }),
}

function whyIdle({ metadata, spec }: KubeObject): string | undefined {
  if (metadata.namespace === 'default') return 'the namespace default is not a folder'
  return spec?.scopes?.length || spec?.scopeSelector ? 'Starling has no scopes' : undefined
}

function namesIn(object: KubeObject | undefined): string[] {
  if (object === undefined || whyIdle(object) !== undefined) return []
  return Object.keys(object.spec?.hard ?? {}).filter((name) => enforced.has(name))
}

function warningsAbout(object: KubeObject): string[] {
  const about = `ResourceQuota ${object.metadata.name} is stored, but`
  const idle = whyIdle(object)
  if (idle !== undefined) return [`${about} it limits nothing: ${idle}`]
  const others = Object.keys(object.spec?.hard ?? {}).filter((name) => !enforced.has(name))
  if (others.length === 0) return []
  return [`${about} only requests and pods are limited, and not ${others.sort().join(', ')}`]
}

/** The least of all quotas of the namespace counts. What none of them has ever named stays as an admin has set it. */
function stepsFor(state: State, next: KubeObject | undefined, before: KubeObject | undefined) {
  const { name: own, namespace } = (next ?? before)!.metadata
  if (namesIn(next).length + namesIn(before).length === 0) return []
  const folder = folderOf(namespace!)
  const held = state.view.quotas().quotas.find((each) => each.folder === folder)
  const others = state
    .objects(stored.plural, namespace)
    .filter(({ metadata }) => metadata.name !== own)
  const limit: Limit = {}
  for (const object of [...others, ...(next ? [next] : [])])
    for (const [measure, amount] of amountsIn(object))
      limit[measure] = Math.min(amount, limit[measure] ?? amount)
  const dropped = namesIn(before).map((name): string => enforced.get(name)![0])
  const kept = Object.entries(held?.limit ?? {}).filter(([measure]) => !dropped.includes(measure))
  const all = { ...Object.fromEntries(kept), ...limit }
  const { share, weight, maxPriority } = held ?? {}
  const fields = {
    limit: Object.keys(all).length > 0 ? all : undefined,
    share,
    weight,
    maxPriority,
  }
  const isEmpty = Object.values(fields).every((each) => each === undefined)
  if (isEmpty && held === undefined) return []
  return [
    { type: 'set-quota', folder, quota: isEmpty ? null : fields, copies: null },
  ] satisfies Step[]
}

function amountsIn(object: KubeObject): (readonly [keyof Limit, number])[] {
  const remarks = noRemarks()
  const hard = new Fields(object.spec?.hard, remarks, 'spec.hard')
  const amounts = namesIn(object).map((name) => {
    const [measure, size] = enforced.get(name)!
    return [measure, inUnits(amountOf(hard, name), size) ?? 0] as const
  })
  if (remarks.refusals.length > 0) throw invalid(object, object.metadata.name, remarks.refusals)
  return amounts
}

function statusOf(state: State, object: KubeObject) {
  const { quotas } = state.once('quotas', () => state.view.quotas())
  const held = quotas.find(({ folder }) => folder === folderOf(object.metadata.namespace!))
  const names = held === undefined ? [] : namesIn(object)
  const used = names.map((name) => {
    const [measure, , suffix] = enforced.get(name)!
    return [name, canonicalQuantity(`${held!.used[measure]}${suffix}`)]
  })
  // An admin or another ResourceQuota may have set another limit, and the status has the one that holds.
  const own = new Map(amountsIn(object))
  const hard = names.flatMap((name) => {
    const [measure, , suffix] = enforced.get(name)!
    const amount = held!.limit?.[measure]
    if (amount === undefined) return []
    const isOwn = amount === own.get(measure)
    return [[name, isOwn ? object.spec.hard[name] : canonicalQuantity(`${amount}${suffix}`)]]
  })
  // Clients wait until the status repeats the spec. The write has warned of the names without a `used`.
  const unlimited = Object.entries(object.spec?.hard ?? {}).filter(([name]) => !enforced.has(name))
  return names.length + unlimited.length === 0
    ? {}
    : { hard: Object.fromEntries([...hard, ...unlimited]), used: Object.fromEntries(used) }
}

function requestsOf({ status: { hard = {}, used } }: KubeObject): string {
  const names = Object.keys(hard)
    .filter((name) => enforced.has(name))
    .sort()
  return names.map((name) => `${name}: ${used[name]}/${hard[name]}`).join(', ')
}

const classes = storedKind('scheduling.k8s.io/v1', 'PriorityClass', 'priorityclasses')

export const priorityClasses: Resource = {
  ...classes,
  isGlobal: true,
  shortNames: ['pc'],
  columns: [
    ['Value', ({ value }) => value],
    ['Global-Default', ({ globalDefault }) => globalDefault ?? false],
    age,
  ],
  write(state, object) {
    const { metadata, value = 0, preemptionPolicy } = object
    const priority = priorityOfValue(value)
    const alike = state
      .objects(classes.plural)
      .find((other) => other.metadata.name !== metadata.name && isAlike(other.value ?? 0, value))
    const isIdle = !state.view.quotas().isPreempting && preemptionPolicy !== 'Never' && value > 0
    const warnings = [
      alike &&
        `has the priority ${priority} of 100, as ${alike.metadata.name} has: make one value twice the other`,
      isIdle && 'preempts no pods until an admin runs `starling preemption on`',
    ]
    const told = warnings.flatMap((each) => (each ? `PriorityClass ${metadata.name} ${each}` : []))
    return { ...classes.write(state, object), warnings: told }
  },
}

function isAlike(a: number, b: number): boolean {
  return a !== b && priorityOfValue(a) === priorityOfValue(b)
}
