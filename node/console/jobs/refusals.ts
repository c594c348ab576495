/** Why a slot is where it is, or nowhere: the nodes that were considered, counted by what speaks against them. */

import type { Shortage } from '../../../protocol/records/reason-facts.ts'
import type { Reason } from '../../../protocol/records/reasons.ts'
import type { Why } from '../../api/jobs.ts'
import { counted } from '../../client/units.ts'
import { amount, dimensions } from '../data/amounts.ts'

export type Slot = Why['slots'][number]

export interface Finding {
  /** `with insufficient memory`, after a number of nodes. */
  readonly say: string
  /** `2 GiB asked, 512 MiB free at most` */
  readonly detail: string
  readonly count: number
  readonly fits: boolean
}

/** Those that fit come first, and then the most frequent refusals. The counts add up to all candidates. */
export function findingsOf({ candidates, node }: Pick<Slot, 'candidates' | 'node'>): Finding[] {
  const best = node ?? candidates[0]?.node
  const reasons = candidates.map(({ cause }) => cause)
  const groups = Map.groupBy(reasons, (reason) => (reason ? wordsOf(reason) : 'eligible'))
  return [...groups]
    .map(([say, alike]): Finding => {
      const refusals = alike.filter((reason) => reason !== undefined)
      const fits = refusals.length === 0
      const detail = fits ? `best: ${best}` : detailOf(refusals)
      return { say, detail, count: alike.length, fits }
    })
    .sort((a, b) => Number(b.fits) - Number(a.fits) || b.count - a.count)
}

/** `no node fits: 3 nodes with insufficient CPU (4 cores needed, at most 1.1 cores free)`. Empty if one does. */
export function sayRefusals(slot: Pick<Slot, 'candidates'>): string {
  const findings = findingsOf(slot)
  if (findings.length === 0 || findings[0]!.fits) return ''
  const parts = findings.map(
    ({ count, say, detail }) => `${counted(count, 'node')} ${say}${detail && ` (${detail})`}`,
  )
  return `no node fits: ${parts.join(', ')}`
}

const names: { readonly [resource: string]: string } = { cpu: 'CPU', gpu: 'GPUs' }

function shortagesOf(refusal: Reason): readonly Shortage[] {
  return refusal.code === 'insufficient-resources' ? (refusal.shortages ?? []) : []
}

function wordsOf(refusal: Reason): string {
  switch (refusal.code) {
    case 'insufficient-resources': {
      const short = shortagesOf(refusal).map(({ resource }) => names[resource] ?? resource)
      return `with insufficient ${short.join(' and ')}`
    }
    case 'runtime-missing':
      return `without ${refusal.runtime}`
    case 'constraint-unmet':
      return ['excluded by constraint', refusal.attribute, refusal.operator, refusal.value ?? []]
        .flat()
        .join(' ')
    case 'policy-refused':
      return `excluded by policy ${refusal.setting}`
    case 'port-taken':
      return `excluded by port ${refusal.port}`
    case 'volume-elsewhere':
    case 'volume-in-use':
    case 'volume-restoring':
    case 'volume-rolled-back':
    case 'volume-full':
      return 'excluded by volume'
    case 'declined':
      return 'declined'
    case 'node-draining':
      return 'draining'
    case 'node-suspect':
      return 'suspect'
    case 'node-left':
      return 'removed'
    case 'node-away':
      return 'restarting'
    default:
      return refusal.message
  }
}

function detailOf(refusals: readonly Reason[]): string {
  const first = refusals[0]!
  switch (first.code) {
    case 'insufficient-resources':
      return describeShortages(refusals.flatMap(shortagesOf))

    case 'constraint-unmet':
      return `value: ${first.actual ?? 'not set'}`
    case 'policy-refused':
    case 'declined':
      return first.detail ?? ''
    case 'port-taken':
      return 'in use'
    case 'volume-elsewhere':
      return 'on another node'
    case 'volume-in-use':
      return 'in use'
    case 'volume-rolled-back':
      return 'stale data'
    case 'volume-full':
      return 'disk full'
    default:
      return ''
  }
}

function describeShortages(shortages: readonly Shortage[]): string {
  return [...Map.groupBy(shortages, ({ resource }) => resource)]
    .map(([resource, alike]) => {
      const free = Math.max(...alike.map((shortage) => shortage.free))
      const known = dimensions.find((each) => each === resource)
      const words = (value: number) => (known ? amount(known, value) : `${value} ${resource}`)
      return `${words(alike[0]!.needs)} needed, at most ${words(free)} free`
    })
    .join('; ')
}
