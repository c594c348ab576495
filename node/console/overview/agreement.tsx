/** Whether all replicas hold the same, and how long news takes to get around. */
import { sayQuorum } from '../../client/quorum-words.ts'
import { counted, duration } from '../../client/units.ts'
import { cluster, nodes } from '../data/cluster.ts'
import { Section } from '../parts/section.tsx'

/** Replicas that differ for less time have just heard of something that others have not. */
const usualMs = 15_000

export function Agreement() {
  const [known, all] = [cluster.value.value, nodes.value.value]
  if (known === undefined || all === undefined) return <Section title="Replication">{null}</Section>
  const up = all.filter(({ state }) => state !== 'down').length
  const { apartMs, spread } = known
  return (
    <Section title="Replication">
      <p>
        {up === 1 && 'This agent is alone. '}
        {up > 1 &&
          (apartMs !== null && apartMs < usualMs
            ? `All ${counted(up, 'replica')} are in sync. `
            : `${known.name} has been out of sync with its peers ${sinceWhen(apartMs)}. `)}
        {spread && up > 1 && (
          <>
            Half of the changes get here within <b>{short(spread.halfMs)}</b>, nearly all within{' '}
            <b>{short(spread.mostMs)}</b>.
          </>
        )}
      </p>
      {known.quorum && <p>{sayQuorum(known.quorum)}.</p>}
    </Section>
  )
}

function sinceWhen(apartMs: number | null): string {
  return apartMs === null ? 'since it started' : `for ${duration(apartMs)} now`
}

function short(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`
}
