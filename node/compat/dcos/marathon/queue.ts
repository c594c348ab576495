/**
 * `/v2/queue`: what waits, and why. Starling has no offers. Each node that would be asked for a waiting slot now is
 * shown as one, and `message` has the reason in the words of `starling why`.
 */
import type { WhyCandidate, WhySlot } from '../../../../protocol/contract/view.ts'
import { isBackingOff } from '../../../../protocol/records/allocation.ts'
import type { Reason } from '../../../../protocol/records/reasons.ts'
import { Refusal } from '../../shared/refusal.ts'
import { type Call, type Routes, timeText, withStatus } from '../http/call.ts'
import type { App } from '../schema/app.ts'
import type { Pod } from '../schema/pod.ts'
import { type Entry, type Site, siteOf } from '../store/site.ts'
import { idIn } from './ids.ts'
import { shownPod } from './pods.ts'
import { readServices, serviceOf } from './progress.ts'
import { shownApp } from './shown-apps.ts'
import { presentOf } from './shown-tasks.ts'
import { stopAll } from './tasks.ts'

export const queueRoutes: Routes = [
  [/^\/v2\/queue$/, { GET: listQueue }],
  [/^\/v2\/queue\/(.+)\/delay$/, { DELETE: resetDelay }],
]

/** Marathon checks them in this order. What is none of the others counts as a constraint. */
const reasons: { readonly [name: string]: (refusal: Reason) => boolean } = {
  UnfulfilledRole: isRoleConstraint,
  UnfulfilledConstraint: () => false,
  InsufficientCpus: (refusal) => lacks('cpu', refusal),
  InsufficientMemory: (refusal) => lacks('memory', refusal),
  InsufficientDisk: (refusal) => lacks('disk', refusal),
  InsufficientGpus: (refusal) => lacks('gpu', refusal),
  InsufficientPorts: ({ code }) => code === 'port-taken',
}

function isRoleConstraint(refusal: Reason): boolean {
  if (refusal.code !== 'constraint-unmet') return false
  return refusal.attribute === 'label.role' && refusal.operator === 'like'
}

function lacks(resource: string, refusal: Reason): boolean {
  if (refusal.code !== 'insufficient-resources') return false
  return refusal.shortages?.some((each) => each.resource === resource) ?? false
}

function reasonsOf({ cause }: WhyCandidate): string[] {
  const found = Object.entries(reasons).filter(([, applies]) => cause && applies(cause))
  return found.length > 0 ? found.map(([name]) => name) : ['UnfulfilledConstraint']
}

async function listQueue(call: Call) {
  const withOffers = call.query.getAll('embed').includes('lastUnusedOffers')
  const queue = await readServices(call, (site, entry) => {
    const { waiting, proven, count } = entry.job
    return waiting > 0 || proven < count ? itemOf(site, entry, withOffers) : []
  })
  return { queue }
}

function itemOf(site: Site, entry: Entry<object>, withOffers: boolean) {
  const { slots = [], note } = site.view.why(entry.id) ?? {}
  const current = presentOf(site, entry).filter(({ isCurrent }) => isCurrent)
  const done = new Set(current.map(({ body }) => body.slot))
  // A slot also waits while its old instance runs, if the new one fits nowhere.
  const isStuck = ({ slot, candidates }: WhySlot) =>
    !done.has(slot) && candidates.length > 0 && candidates.every(({ refusal }) => refusal)
  const delayed = new Set(current.flatMap(({ body }) => (isBackingOff(body) ? body.slot : [])))
  const waiting = slots.filter(
    (each) => each.state !== 'placed' || isStuck(each) || delayed.has(each.slot),
  )
  const [first] = waiting
  if (first === undefined) return []
  const refused = first.candidates.filter(({ refusal }) => refusal !== undefined)
  const timeLeftSeconds = Math.ceil(Math.max(0, (first.until ?? 0) - site.now) / 1000)
  const what =
    entry.dialect.kind === 'pod'
      ? { pod: shownPod(entry as Entry<Pod>) }
      : { app: shownApp(site, entry as Entry<App>, new Set()) }
  const processedOffersSummary = {
    ...summaryOf(first, refused),
    lastUnusedOfferAt: refused.length > 0 ? timeText(site.now) : undefined,
    message: first.reason ?? note ?? refused[0]?.refusal,
  }
  return [
    {
      ...{ ...what, count: waiting.length, since: timeText(entry.changedAt) },
      delay: { timeLeftSeconds, overdue: timeLeftSeconds === 0 && !delayed.has(first.slot) },
      processedOffersSummary,
      lastUnusedOffers: withOffers ? refused.map((each) => offerOf(site, each)) : undefined,
    },
  ]
}

/** Each node counts for the first reason that it has, so the numbers make a funnel. */
function summaryOf({ candidates }: WhySlot, refused: readonly WhyCandidate[]) {
  let processed = candidates.length
  const funnel = Object.keys(reasons).map((reason) => {
    const declined = refused.filter((each) => reasonsOf(each)[0] === reason).length
    processed -= declined
    return { reason, declined, processed: processed + declined }
  })
  return {
    ...{ processedOffersCount: candidates.length, unusedOffersCount: refused.length },
    ...{ rejectSummaryLastOffers: funnel, rejectSummaryLaunchAttempt: funnel },
  }
}

function offerOf(site: Site, candidate: WhyCandidate) {
  const { member, refusal: message } = candidate
  const { body, committed } = site.view.node(member) ?? {}
  const free = (name: string, of: 'cpu' | 'memory' | 'disk' | 'gpu', unit = 1) => {
    const scalar = Math.max(0, (body?.capacity[of] ?? 0) - (committed?.[of] ?? 0)) / unit
    return { name, role: '*', scalar }
  }
  const offer = {
    ...{ id: member, agentId: member, hostname: body?.host ?? '' },
    resources: [
      free('cpus', 'cpu', 1000),
      free('mem', 'memory'),
      free('disk', 'disk'),
      free('gpus', 'gpu'),
    ],
    attributes: Object.entries(body?.labels ?? {}).map(([name, text]) => ({ name, text })),
  }
  return { offer, reason: reasonsOf(candidate), message, timestamp: timeText(site.now) }
}

/**
 * A task that waits for its next start is replaced. A slot that waits does so by records that only their nodes write.
 */
async function resetDelay(call: Call) {
  const id = idIn(call)
  const site = siteOf(call, id)
  const entry = serviceOf(site, id)
  if (entry === undefined) throw new Refusal(404, `Application /${id} not found in tasks queue.`)
  const delayed = site.view.why(id)?.slots.find(({ state }) => state === 'backing-off')
  if (delayed !== undefined) {
    const when = timeText(delayed.until ?? site.now)
    throw new Refusal(
      501,
      `Starling cannot shorten the delay of instance ${delayed.slot}, which ends at ${when}.`,
    )
  }
  await stopAll(
    call,
    presentOf(site, entry).filter(({ body }) => isBackingOff(body)),
  )
  return withStatus(call, 204)
}
