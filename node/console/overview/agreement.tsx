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
        {up === 1 && 'Only one node is up. '}
        {up > 1 &&
          (apartMs !== null && apartMs < usualMs
            ? `All ${counted(up, 'node')} are in sync. `
            : `${known.name} has been out of sync with its peers ${sinceWhen(apartMs)}. `)}
        {spread && up > 1 && (
          <>
            Replication lag: <b>{short(spread.halfMs)}</b> (median), <b>{short(spread.mostMs)}</b>{' '}
            (p95).
          </>
        )}
      </p>
      {known.quorum && <p>{sayQuorum(known.quorum)}.</p>}
    </Section>
  )
}

function sinceWhen(apartMs: number | null): string {
  return apartMs === null ? 'since it started' : `for ${duration(apartMs)}`
}

function short(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`
}
