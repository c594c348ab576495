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
  'the agent cannot replace itself: it is too old, has --upgrades off, or does not run as root under systemd'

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
  if (hasStopped && (step === 'waiting' || step === 'down')) return 'upgrade not started'
  if (isSilent(step, node)) return 'not responding; see `journalctl -u starling` on the node'
  if (step === 'manual') return manualReason
  if (step === 'down')
    return `node down${node.body?.installation ? '; will be upgraded if it returns within a day' : ''}`
  if (step !== 'skipped') return attemptOf(upgrade, node)?.reason
  const isOther = attemptOf(upgrade, node) || !upgrade.from.includes(node.body?.version ?? '')
  return isOther ? 'version changed outside this upgrade' : 'only the canary was requested'
}

function isSilent(step: Step, { state }: UpgradeNode): boolean {
  return state === 'down' && (step === 'trying' || step === 'done')
}

function summaryOf(version: string, { state, missed }: Progress, nodes: ShownNode[]): string {
  const at = (...wanted: Step[]) => nodes.filter(({ step }) => wanted.includes(step!))
  const count = `${version} runs on ${at('done').length} of ${nodes.length} nodes`
  const [failure] = at('failed')
  if (failure !== undefined) return `${count}; failed on ${failure.name}: ${failure.reason}`
  const away = nodes.filter(({ id }) => missed.includes(id))
  const parts: [ShownNode[], string][] = [
    [at('fetching'), 'downloading on'],
    [at('trying'), `verifying on${at('trying')[0]?.isCanary ? ' the canary' : ''}`],
    [state === 'running' ? away : [], 'waiting for'],
    [state === 'running' ? [] : at('waiting', 'down', 'manual', 'skipped'), 'not upgraded:'],
  ]
  const said = parts.flatMap(([some, words]) =>
    some.length ? `${words} ${named(some.map(({ name }) => name))}` : [],
  )
  const ending = state === 'cancelled' || state === 'expired' ? [`upgrade ${state}`] : []
  return [count, ...ending, ...said].join('; ')
}
