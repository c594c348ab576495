/** What the tasks of a node have used in the last day. Only the node itself knows. */

import { useMemo } from 'preact/hooks'
import { pathOf } from '../../client/requests.ts'
import { bytes, cores } from '../../client/units.ts'
import type { Course as Noted } from '../../tasks/usage/history.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Section } from '../parts/section.tsx'
import { TimeChart } from '../parts/time-chart.tsx'

export function Course({ node }: { node: string }) {
  const source = useMemo(
    () => live(() => ask<Noted>(pathOf('nodes', node, 'usage')), { everyMs: 30_000 }),
    [node],
  )
  const noted = useLive(source)
  const lines = useMemo(() => noted && linesOf(noted), [noted])
  const error = source.error.value
  return (
    <Section title="Used by its tasks" note="in the last 24 hours">
      {lines && lines.times.length > 1 ? (
        <div class="cols charts">
          <TimeChart title="CPU" least={100} times={lines.times} values={lines.cpu} write={cores} />
          <TimeChart
            title="Memory"
            least={64}
            times={lines.times}
            values={lines.memory}
            write={bytes}
          />
        </div>
      ) : (
        <p class="quiet empty">
          {error
            ? `Cannot load the usage: ${error.message}.`
            : noted
              ? 'There is no data yet. The node samples the usage of its tasks twice a minute.'
              : 'Asking the node.'}
        </p>
      )}
    </Section>
  )
}

/** Where a time has no figure, the line is interrupted. */
function linesOf({ stepMs, samples }: Noted) {
  const all = samples.flatMap((sample, i) => {
    const last = samples[i - 1]
    const isGap = last !== undefined && sample.at - last.at > 2.5 * stepMs
    return isGap ? [{ at: last.at + stepMs, cpu: null, memory: null }, sample] : [sample]
  })
  return {
    times: all.map(({ at }) => at),
    cpu: all.map(({ cpu }) => cpu),
    memory: all.map(({ memory }) => memory),
  }
}
