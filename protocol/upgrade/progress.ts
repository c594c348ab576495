/**
 * Decides how far an upgrade is, and whose turn it is. Every member computes the same from the same records, so nobody
 * leads an upgrade, and it goes on when the person who began it has gone. Members with different news may begin at the
 * same time, which costs nothing: the tasks of a node go on while its agent is replaced.
 */
import { compareText, type MemberId, type Millis } from '../base/id.ts'
import type { ClusterView, NodeView } from '../contract/view.ts'
import { kinds } from '../records/kinds.ts'
import { theUpgrade, type UpgradeBody } from '../records/upgrade.ts'

/** A node that was down catches up if it comes back within this time. */
export const upgradeOpenMs = 86_400_000

export const steps = [
  'waiting',
  'fetching',
  'trying',
  'done',
  'failed',
  /** It is not here, and takes its turn when it comes back. */
  'down',
  /** Its agent cannot replace itself. */
  'manual',
  /** The upgrade is not meant for it. */
  'skipped',
] as const

export type Step = (typeof steps)[number]

export const upgradeStates = ['running', 'complete', 'failed', 'cancelled', 'expired'] as const

export type UpgradeNode = Pick<NodeView, 'id' | 'state' | 'body'>

export interface Progress {
  readonly state: (typeof upgradeStates)[number]
  readonly steps: ReadonlyMap<MemberId, Step>
  /** These members may begin now. */
  readonly next: readonly MemberId[]
  /** These members are not here, and nobody begins before they are back. */
  readonly missed: readonly MemberId[]
}

export function upgradeIn(view: Pick<ClusterView, 'record'>): UpgradeBody | undefined {
  return kinds.upgrade.read(view.record(kinds.upgrade.key(theUpgrade))?.body ?? null)
}

/** Returns the upgrade only while nodes may still begin with it. */
export function openUpgradeIn(view: Pick<ClusterView, 'record' | 'time'>): UpgradeBody | undefined {
  const upgrade = upgradeIn(view)
  return upgrade && endingOf(upgrade, false, view.time()) === undefined ? upgrade : undefined
}

/** Returns the SHA-256 of the pushed files that nodes may still ask for. */
export function filesOfUpgrade(view: Pick<ClusterView, 'record' | 'time'>): string[] {
  const files = Object.values(openUpgradeIn(view)?.files ?? {})
  return files.flatMap(({ sha256, source }) => (source === undefined ? sha256 : []))
}

export function progressOf(
  upgrade: UpgradeBody,
  nodes: readonly UpgradeNode[],
  now: Millis,
): Progress {
  const found = new Map(nodes.map((node) => [node.id, stepOf(upgrade, node)]))
  const at = (...wanted: Step[]) => nodes.filter(({ id }) => wanted.includes(found.get(id)!))
  const upgraded = at('done').filter((node) => attemptOf(upgrade, node) !== undefined)
  const isAnyWell = nodes.some((node) => attemptOf(upgrade, node)?.state === 'well')
  const hasPassed = isAnyWell || found.get(upgrade.canary) === 'done'
  const canary = found.get(upgrade.canary) ?? 'skipped'
  const lacksCanary = !hasPassed && ['down', 'manual', 'skipped'].includes(canary)
  // A node that goes down with the new version may be the first of many.
  const gone = idsOf([...at('fetching', 'trying'), ...upgraded].filter(isMissing))
  const missed = lacksCanary ? [upgrade.canary] : gone
  const busy = nodes.filter((node) => isBusy(upgrade, node))
  const waiting = at('waiting').filter(({ id }) => hasPassed || id === upgrade.canary)
  const isOver = at('waiting', 'fetching', 'trying').length === 0 && !lacksCanary
  const ending = endingOf(upgrade, at('failed').length > 0, now)
  const room = ending === undefined && missed.length === 0 ? upgrade.parallel - busy.length : 0
  const free = idsOf(waiting.filter((node) => node.body && !busy.includes(node)))
  return {
    state: isOver && (ending ?? 'expired') === 'expired' ? 'complete' : (ending ?? 'running'),
    steps: found,
    next: free.slice(0, Math.max(0, room)),
    missed,
  }
}

function endingOf(upgrade: UpgradeBody, hasFailed: boolean, now: Millis) {
  if (hasFailed) return 'failed'
  if (upgrade.isCancelled) return 'cancelled'
  return now < upgrade.begunAt + upgradeOpenMs ? undefined : 'expired'
}

export function stepOf(upgrade: UpgradeBody, node: UpgradeNode): Step {
  const attempt = attemptOf(upgrade, node)?.state
  if (attempt === 'failed') return 'failed'
  if (attempt !== undefined && attempt !== 'well') {
    if (node.state === 'left') return 'skipped'
    return attempt === 'fetching' ? 'fetching' : 'trying'
  }
  if (node.body?.version === upgrade.version) return 'done'
  if (node.state === 'left' || attempt === 'well') return 'skipped'
  // A node's record arrives a moment after the node.
  if (node.body === undefined) return isMissing(node) ? 'down' : 'waiting'
  if (node.body.installation === undefined) return isMissing(node) ? 'down' : 'manual'
  if (!upgrade.from.includes(node.body.version)) return 'skipped'
  if (upgrade.isCanaryOnly && node.id !== upgrade.canary) return 'skipped'
  return isMissing(node) ? 'down' : 'waiting'
}

export function attemptOf({ id }: UpgradeBody, node: UpgradeNode) {
  const attempt = node.body?.installation?.attempt
  return attempt?.id === id ? attempt : undefined
}

/** A node may still be at work for an earlier upgrade. That counts only while the node is here. */
function isBusy(upgrade: UpgradeBody, node: UpgradeNode): boolean {
  const { state = 'well', id } = node.body?.installation?.attempt ?? {}
  if (state === 'well' || state === 'failed' || node.state === 'left') return false
  return id === upgrade.id || !isMissing(node)
}

function isMissing({ state }: UpgradeNode): boolean {
  return state === 'down'
}

function idsOf(nodes: readonly UpgradeNode[]): MemberId[] {
  return nodes.map(({ id }) => id).sort(compareText)
}
