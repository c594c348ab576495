/** What has failed last wrote, beside the sentence that it has failed: mostly that is the reason. */

import { useMemo } from 'preact/hooks'
import type { Allocation } from '../../api/allocations.ts'
import { pathOf } from '../../client/requests.ts'
import { setQuery } from '../data/address.ts'
import { send } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Button } from '../parts/controls.tsx'
import { lastOf } from './failure.ts'

const linesRead = 20

export function LastWords({ failed }: { failed: Allocation }) {
  const { id, slot, node } = failed
  const reading = useMemo(() => live(() => lastLines(failed)), [id])
  const lines = useLive(reading) ?? []
  if (lines.length === 0) return null
  return (
    <section class="last-words" aria-label="Last output">
      <p class="quiet small">
        Last output of instance {slot} on {node}.{' '}
        <Button class="plain link" onClick={() => setQuery({ panel: 'log', only: 'failed' })}>
          View logs
        </Button>
      </p>
      <pre class="own-words failing">{lines.join('\n')}</pre>
    </section>
  )
}

async function lastLines({ id, tasks }: Allocation): Promise<string[]> {
  const troubled = tasks.find(({ failingCheck, reason }) => (failingCheck ?? reason) !== undefined)
  const query = new URLSearchParams({ tail: String(linesRead) })
  if (troubled !== undefined) query.set('task', troubled.name)
  const text = await (await send(`${pathOf('allocations', id, 'logs')}?${query}`)).text()
  return lastOf(text)
}
