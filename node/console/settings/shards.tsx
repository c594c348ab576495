/** Shows and switches the shard setting. */
import { describeShards } from '../../client/shards.ts'
import type { ShardStatus } from '../../features/shards/routes.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Section } from '../parts/section.tsx'

const path = '/v1/shards'
const status = live(() => ask<ShardStatus>(path), { everyMs: 10_000 })

export function Shards() {
  const known = useLive(status)
  if (known === undefined) return null
  const isOn = known.holders !== null
  return (
    <Section title="Shards" note="With shards, a large cluster starts instances faster.">
      <p>
        {describeShards(known)}{' '}
        <Action
          look="btn small"
          warning="Change it for all nodes?"
          run={() => status.write('PUT', path, { holders: isOn ? null : 3 })}
        >
          {isOn ? 'Disable shards' : 'Enable shards'}
        </Action>
      </p>
    </Section>
  )
}
