/** Says in words how far an upgrade is, for the command line and the console. */
import { limits } from '../../../protocol/base/limits.ts'
import {
  boolean,
  type Infer,
  list,
  literal,
  nullable,
  object,
  optional,
} from '../../../protocol/base/schema.ts'
import type { UpgradeBody } from '../../../protocol/records/upgrade.ts'
import {
  attemptOf,
  type Progress,
  progressOf,
  type Step,
  steps,
  type UpgradeNode,
  upgradeStates,
} from '../../../protocol/upgrade/progress.ts'
import { anyText, memberId, whole } from '../../api/shapes.ts'
import { named } from '../../base/named.ts'

const nodeSchema = object({
  id: memberId,
  name: anyText,
  version: anyText,
  /** This is left out if the agent cannot replace itself. */
  arch: optional(anyText),
  /** These two are left out if there is no upgrade. */
  step: optional(literal(...steps)),
  reason: optional(anyText),
  isCanary: boolean(),
})

export const statusSchema = object({
  /** This is the last upgrade, which may be long over. */
  upgrade: nullable(
    object({
      id: anyText,
      version: anyText,
      state: literal(...upgradeStates),
      /** This says what it waits for, or how it has ended. */
      summary: anyText,
      parallel: whole,
      watchMs: whole,
      begunAt: whole,
    }),
  ),
  nodes: list(nodeSchema, limits.members),
  /** The agent that answers cannot read these jobs, which a later version has written. */
  unreadableJobs: list(anyText, 100_000),
})

export type UpgradeStatus = Infer<typeof statusSchema>
type ShownNode = UpgradeStatus['nodes'][number]

export function statusOf(
  upgrade: UpgradeBody | undefined,
  all: readonly UpgradeNode[],
  now: number,
): Omit<UpgradeStatus, 'unreadableJobs'> {
  const progress = upgrade && progressOf(upgrade, all, now)
  const namesHere = new Set(
    all.flatMap(({ state, body }) => (state === 'alive' ? [body?.name] : [])),
  )
  const isGone = ({ state, body }: UpgradeNode) =>
    state === 'left' || (state === 'down' && namesHere.has(body?.name))
  const isShown = (node: UpgradeNode) =>
    !isGone(node) || progress?.missed.includes(node.id) || progress?.steps.get(node.id) === 'failed'
  const nodes = all.filter(isShown).map((node) => show(node, upgrade, progress))
  if (upgrade === undefined || progress === undefined) return { upgrade: null, nodes }
  const { id, version, parallel, watchMs, begunAt } = upgrade
  const [{ state }, summary] = [progress, summaryOf(version, progress, nodes)]
  return { upgrade: { id, version, state, summary, parallel, watchMs, begunAt }, nodes }
}

export const manualReason =
  'its agent cannot replace itself: it is too old, has --upgrades off, or is not run as root by the unit of a release'

function show(node: UpgradeNode, upgrade?: UpgradeBody, progress?: Progress): ShownNode {
  const { id, body } = node
  const [step, arch] = [progress?.steps.get(id), body?.installation?.arch]
  const reason = upgrade && step && reasonFor(step, node, upgrade, progress!)
  return {
    ...{ id, name: body?.name ?? id, version: body?.version ?? '', ...(arch && { arch }) },
    ...{ ...(step && { step }), ...(reason && { reason }), isCanary: id === upgrade?.canary },
  }
}

function reasonFor(
  step: Step,
  node: UpgradeNode,
  upgrade: UpgradeBody,
  { state }: Progress,
): string | undefined {
  const hasStopped = state !== 'running' && state !== 'complete'
  if (hasStopped && (step === 'waiting' || step === 'down'))
    return 'it will no longer start the upgrade'
  if (isSilent(step, node))
    return 'it does not answer; if that lasts, see `journalctl -u starling` there'
  if (step === 'manual') return manualReason
  if (step === 'down')
    return `it is down${node.body?.installation ? ', and catches up if it is back within a day' : ''}`
  if (step !== 'skipped') return attemptOf(upgrade, node)?.reason
  const isOther = attemptOf(upgrade, node) || !upgrade.from.includes(node.body?.version ?? '')
  return isOther ? 'its version was changed in another way' : 'only the canary was requested'
}

function isSilent(step: Step, { state }: UpgradeNode): boolean {
  return state === 'down' && (step === 'trying' || step === 'done')
}

function summaryOf(version: string, { state, missed }: Progress, nodes: ShownNode[]): string {
  const at = (...wanted: Step[]) => nodes.filter(({ step }) => wanted.includes(step!))
  const count = `${version} runs on ${at('done').length} of ${nodes.length} nodes`
  const [failure] = at('failed')
  if (failure !== undefined) return `${count}; it has failed on ${failure.name}: ${failure.reason}`
  const away = nodes.filter(({ id }) => missed.includes(id))
  const parts: [ShownNode[], string][] = [
    [at('fetching'), 'is fetched by'],
    [at('trying'), `is tried on${at('trying')[0]?.isCanary ? ' the canary' : ''}`],
    [state === 'running' ? away : [], 'waits for the return of'],
    [state === 'running' ? [] : at('waiting', 'down', 'manual', 'skipped'), 'is not on'],
  ]
  const said = parts.flatMap(([some, words]) =>
    some.length ? `it ${words} ${named(some.map(({ name }) => name))}` : [],
  )
  const ending = state === 'cancelled' || state === 'expired' ? [`the upgrade is ${state}`] : []
  return [count, ...ending, ...said].join('; ')
}
