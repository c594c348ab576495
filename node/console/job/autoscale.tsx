/** How the count of a job follows its load, and the way to change its bounds. */

import { useEffect, useMemo, useState } from 'preact/hooks'
import { autoscalerLabel } from '../../../protocol/contract/autoscale.ts'
import type { Job } from '../../api/jobs.ts'
import { pathOf } from '../../client/requests.ts'
import { whole } from '../../client/units.ts'
import type { Autoscale } from '../../features/autoscale/routes.ts'
import { linkTo } from '../data/address.ts'
import { fromNow } from '../data/amounts.ts'
import { may } from '../data/caller.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Section } from '../parts/section.tsx'
import { readCount } from './instances.ts'

export function Autoscaling({ job, refresh }: { job: Job; refresh: () => void }) {
  const { id } = job
  const read = () => ask<Autoscale>(pathOf('jobs', id, 'autoscale'))
  const followed = useMemo(() => live(read, { on: ['job-changed'], job: id, everyMs: 2000 }), [id])
  const { readings = [], last, wanted = 0, min, max, scheduled } = useLive(followed) ?? {}
  const owner = job.labels[autoscalerLabel]
  const mayChange = may('submit') && owner === undefined
  return (
    <Section
      title="Autoscaling"
      more={mayChange && <a href={linkTo('submit', id)}>Edit targets</a>}
    >
      <ul class="related">
        {readings.map(({ metric, text, value }) => (
          <li key={metric} class={value === undefined ? 'waiting' : undefined}>
            {text}
          </li>
        ))}
      </ul>
      {max !== undefined && wanted > max && (
        <p class="waiting">Desired: {whole(wanted)} instances, limited by the maximum.</p>
      )}
      {scheduled && (
        <p>
          Scheduled range: {min} to {max} instances.
        </p>
      )}
      {last && (
        <p class="quiet">
          Last scaled {fromNow(last.at)}: {last.reason}.
        </p>
      )}
      {owner !== undefined && (
        <p class="quiet">The HorizontalPodAutoscaler {owner} sets the bounds.</p>
      )}
      {mayChange && job.deployment?.runs === undefined && <Bounds job={job} refresh={refresh} />}
    </Section>
  )
}

function Bounds({ job: { id, version, spec }, refresh }: { job: Job; refresh: () => void }) {
  const { count: _, autoscale, ...rest } = spec
  const given = { min: String(autoscale?.min), max: String(autoscale?.max) }
  const [texts, setTexts] = useState(given)
  useEffect(() => setTexts(given), [given.min, given.max])
  const [min, max] = [readCount(texts.min), readCount(texts.max)]
  const isChange =
    min !== undefined && max !== undefined && (min !== autoscale?.min || max !== autoscale.max)
  const submit = (body: object) => () =>
    ask(pathOf('jobs', id), { method: 'PUT', body, headers: { 'if-match': `"${version}"` } }).then(
      refresh,
    )
  const field = (bound: 'min' | 'max', label: string) => (
    <input
      type="text"
      inputMode="numeric"
      autocomplete="off"
      aria-label={label}
      aria-invalid={readCount(texts[bound]) === undefined}
      value={texts[bound]}
      onInput={({ currentTarget }) => setTexts({ ...texts, [bound]: currentTarget.value })}
    />
  )
  return (
    <div class="scale bounds">
      {field('min', 'Minimum instances')} to {field('max', 'Maximum instances')}
      {isChange ? (
        <Action key="set" run={submit({ ...rest, autoscale: { ...autoscale, min, max } })}>
          Set
        </Action>
      ) : (
        <Action key="off" run={submit(rest)} warning="Keep the current count?">
          Disable
        </Action>
      )}
    </div>
  )
}
