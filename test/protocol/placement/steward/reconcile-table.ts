/** The tables of the reconciler's tests: a job, its allocations as lines of text, and the verdict in words. */

import * as assert from 'uvu/assert'
import { stampsPerMs } from '../../../../protocol/base/id.ts'
import type { BatchEnd } from '../../../../protocol/placement/job/batch-end.ts'
import type { Job } from '../../../../protocol/placement/job/job.ts'
import { reasonOf } from '../../../../protocol/placement/job/stop-reasons.ts'
import type { MemberStatus } from '../../../../protocol/placement/state/member-status.ts'
import type { Placed } from '../../../../protocol/placement/state/placed.ts'
import { comparePlaced } from '../../../../protocol/placement/state/placed-list.ts'
import type { JobPlan } from '../../../../protocol/placement/steward/job-plan.ts'
import { reconcile } from '../../../../protocol/placement/steward/reconcile.ts'
import type { AllocationBody } from '../../../../protocol/records/allocation.ts'
import { reasonFields } from '../../../../protocol/records/cause.ts'
import { noResources } from '../../../../protocol/records/job/resources.ts'
import { node, spec } from '../../worlds/machine.ts'
import { startMs } from '../../worlds/placement-context.ts'

export const now = startMs + 1_000_000

const statuses: { [member: string]: MemberStatus } = {
  shaky: { type: 'suspect' },
  away: { type: 'away', until: now + 5000 },
  dead: { type: 'lost' },
}
const records = {
  node: (name: string) => node({ name, isLeaving: name.startsWith('leaving') }),
  isDraining: (member: string) => /^(drained|leaving)/.test(member),
  mesh: { hasLostBlock: () => false },
  networking: { isOutdated: () => false },
  written: { instance: () => undefined },
  committed: () => noResources,
  volumes: { rankOf: () => 0, wishFor: () => undefined, areMoving: () => false },
}

/** With `wasProven`, an earlier version has proved itself: that of the lines marked `old`. */
export function job({ wasProven, ...change }: { [field: string]: unknown } = {}): Job {
  const made = spec({ count: 1, ...change })
  const version = '2-new'
  return {
    id: 'web',
    version,
    generation: 2,
    count: made.count,
    spec: made,
    stamp: (now - 500_000) * stampsPerMs,
    specHash: 'e',
    born: 0,
    ...(wasProven === true && { proven: { version: '1-old', specHash: 'was', spec: made } }),
  }
}

/**
 * `slot@member state[+] [unproven] [old] [failures=n] [id=x] [why=x]`: + is healthy. Later in the list is created
 * later. What is `age=900000` old was there before the current version.
 */
export function placed(written: string, order: number): Placed {
  const [where = '', state = '', ...rest] = written.split(' ')
  const [slot, member = ''] = where.split('@')
  const option = (name: string): string | undefined =>
    rest.find((each) => each.startsWith(`${name}=`))?.slice(name.length + 1)
  const createdMs = now - Number(option('age') ?? 10_000) + order
  const body: AllocationBody = {
    id: `web.${slot}.${option('id') ?? member}`,
    job: 'web',
    slot: Number(slot),
    version: rest.includes('old') ? '1-old' : '2-new',
    specHash: rest.includes('old') ? 'was' : 'e',
    state: state.replace('+', '') as AllocationBody['state'],
    healthy: state.endsWith('+'),
    resources: noResources,
    ports: {},
    tasks: [],
    createdStamp: createdMs * stampsPerMs,
    runningSince: option('ran') ? now - Number(option('ran')) : null,
    ...reasonFields(option('why') ? reasonOf(option('why') as 'update' | 'drain') : null),
    ...(option('lostTo') &&
      reasonFields({
        code: 'duplicate',
        allocation: `web.${slot}.${option('lostTo')}`,
        message: 'replaced',
      })),
    failures: Number(option('failures') ?? 0),
    ...(rest.includes('unproven') && { proven: false }),
  }
  return { member, stamp: (now - Number(option('ended') ?? 0)) * stampsPerMs, body }
}

interface Change {
  readonly end?: BatchEnd
  readonly asked?: readonly number[]
  readonly stopping?: readonly string[]
  readonly isWaiting?: boolean
  readonly unconfirmedUntil?: number
}

export function plan(of: Job, written: readonly string[], change: Change = {}): JobPlan {
  return reconcile({
    job: of,
    allocations: written.map(placed).sort(comparePlaced),
    statusOf: (member) => statuses[member] ?? { type: 'here' },
    records,
    asked: new Set(change.asked),
    stopping: new Set(change.stopping),
    isWaiting: change.isWaiting ?? false,
    end: change.end,
    unconfirmedUntil: () => change.unconfirmedUntil,
    now,
  })
}

export function inWords({ place, replace, stop, keep, wait, complete, failed }: JobPlan): string {
  return [
    ...place.map(
      ({ slot, failures, isFallback }) =>
        `place ${slot}${failures > 0 ? ` after ${failures}` : ''}${isFallback ? ' as it was' : ''}`,
    ),
    ...replace.map(
      ({ slot, old, cause, isFallback, stopsOld }) =>
        `${stopsOld === 'first' ? 'stop and ' : ''}replace ${slot} on ${old.member} ` +
        `(${cause}${isFallback ? ', as it was' : ''})`,
    ),
    ...stop.map(({ placed: each }) => `stop ${each.body.slot} on ${each.member}`),
    ...keep.map(({ member, body }) => `keep ${body.slot} on ${member}`),
    ...wait.map(
      ({ slot, reason, until }) => `wait ${slot} ${reason}${until ? ` ${until - now}` : ''}`,
    ),
    ...complete.map((slot) => `complete ${slot}`),
    ...failed.map(({ body }) => `failed ${body.slot}`),
  ].join(', ')
}

type Row = [string, { [field: string]: unknown }, string[], string, Change?]

export function check(table: readonly Row[]): void {
  for (const [rule, of, written, expected, change] of table)
    assert.is(inWords(plan(job(of), written, change)), expected, rule)
}
