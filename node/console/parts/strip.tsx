/** The instances of a job, one tick each. More than 24 are drawn as shares of the same width. */

import type { State } from './state.tsx'
import { stateNames } from './states.ts'

const ticksMax = 24

export type InstanceCounts = { readonly [state in State]?: number }

/** In the order in which they are drawn. */
const order: readonly State[] = ['healthy', 'working', 'waiting', 'failing', 'gone']

export function Strip({ counts }: { counts: InstanceCounts }) {
  const all = order.flatMap((state) => (counts[state] ? [{ state, count: counts[state] }] : []))
  const total = all.reduce((sum, { count }) => sum + count, 0)
  if (total === 0) return null
  const label = all.map(({ state, count }) => `${count} ${stateNames[state]}`).join(', ')
  const ticks = total <= ticksMax ? all : all.map((each) => shareOf(each, total))
  return (
    <span class="strip" role="img" aria-label={label}>
      {ticks.flatMap(({ state, count }) =>
        Array.from({ length: count }, (_, i) => <i key={`${state}${i}`} class={state} />),
      )}
    </span>
  )
}

/** Whatever is there has one tick at least. */
function shareOf({ state, count }: { state: State; count: number }, total: number) {
  return { state, count: Math.max(1, Math.round((count / total) * ticksMax)) }
}
