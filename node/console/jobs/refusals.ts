/** Why a slot is where it is, or nowhere: the nodes that were considered, counted by what speaks against them. */
import type { Why } from '../../api/jobs.ts'
import { amount, dimensions } from '../data/amounts.ts'

export type Slot = Why['slots'][number]

export interface Finding {
  /** `without enough memory`, after a number of nodes. */
  readonly say: string
  /** `2 GB asked, 512 MB free at most` */
  readonly detail: string
  readonly count: number
  readonly fits: boolean
}

/** Those that fit come first, and then the most frequent refusals. The counts add up to all candidates. */
export function findingsOf({ candidates, node }: Pick<Slot, 'candidates' | 'node'>): Finding[] {
  const best = node ?? candidates[0]?.node
  const groups = Map.groupBy(candidates, ({ refusal }) =>
    refusal === undefined ? 'with room' : wordsOf(refusal),
  )
  return [...groups]
    .map(([say, alike]): Finding => {
      const refusals = alike.flatMap(({ refusal }) => refusal ?? [])
      const fits = refusals.length === 0
      const detail = fits ? `${best} is the best` : detailOf(refusals)
      return { say, detail, count: alike.length, fits }
    })
    .sort((a, b) => Number(b.fits) - Number(a.fits) || b.count - a.count)
}

/** `no node fits: 3 without enough CPU (4 cores asked, 1.1 cores free at most), 1 drained`. Empty if one does. */
export function sayRefusals(slot: Pick<Slot, 'candidates'>): string {
  const findings = findingsOf(slot)
  if (findings.length === 0 || findings[0]!.fits) return ''
  const parts = findings.map(({ count, say, detail }) =>
    detail === '' ? `${count} ${say}` : `${count} ${say} (${detail})`,
  )
  return `no node fits: ${parts.join(', ')}`
}

const names: { readonly [resource: string]: string } = { cpu: 'CPU', gpu: 'GPUs' }

const plain: { readonly [refusal: string]: string } = {
  draining: 'drained',
  suspect: 'under suspicion',
  left: 'gone for good',
  away: 'away for a restart',
}

interface Shortage {
  /** Or the kind of a device. */
  readonly dimension: string
  readonly needs: number
  readonly free: number
}

/** From `cpu: needs 2500, 1100 free, memory: needs 4096, 512 free`, as the agent says it. Empty for other refusals. */
function readShortages(refusal: string): Shortage[] {
  return [...refusal.matchAll(/(?:^|, )([\w./-]+): needs ([\d.]+), ([\d.]+) free/g)].map(
    ([, dimension, needs, free]) => ({
      dimension: dimension!,
      needs: Number(needs),
      free: Number(free),
    }),
  )
}

function wordsOf(refusal: string): string {
  const short = readShortages(refusal).map(({ dimension }) => names[dimension] ?? dimension)
  if (short.length > 0) return `without enough ${short.join(' and ')}`
  const [, runtime] = /^runtime: has no (\w+)$/.exec(refusal) ?? []
  if (runtime !== undefined) return `without ${runtime}`
  const [rule = '', reason] = refusal.split(': ')
  if (reason === undefined) return plain[rule] ?? rule
  return rule === 'declined' ? 'unwilling' : `against ${rule}`
}

function detailOf(refusals: readonly string[]): string {
  const shortages = refusals.flatMap(readShortages)
  if (shortages.length === 0) return refusals[0]!.split(': ').slice(1).join(': ')
  return [...Map.groupBy(shortages, ({ dimension }) => dimension)]
    .map(([dimension, alike]) => {
      const free = Math.max(...alike.map((shortage) => shortage.free))
      const known = dimensions.find((each) => each === dimension)
      const words = (value: number) => (known ? amount(known, value) : `${value} ${dimension}`)
      return `${words(alike[0]!.needs)} asked, ${words(free)} free at most`
    })
    .join('; ')
}
