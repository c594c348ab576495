/** The machines that this agent asks for, if it has pools. */
import { counted } from '../../client/units.ts'
import type { ShownPools } from '../../features/pools/routes.ts'
import { clockTime } from '../data/amounts.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Section } from '../parts/section.tsx'

const shownPools = live(() => ask<ShownPools>('/v1/pools'), { on: ['member-changed'] })
const stepsShown = 5

export function Pools() {
  const { pools = [], stuck = [], steps = [], dryRun } = useLive(shownPools) ?? {}
  if (pools.length === 0) return null
  return (
    <Section title="Node pools" note={dryRun ? 'dry run' : 'node autoscaling'}>
      {pools.map(({ name, nodes, min, max, missing, jobs, empty }) => (
        <p key={name}>
          <b>{name}</b> has {counted(nodes, 'node')} (min {min}, max {max}).{' '}
          {missing > 0 && `It needs ${missing} more for ${jobs.join(', ') || 'its minimum'}. `}
          {empty.length > 0 && `Idle: ${empty.join(', ')}.`}
        </p>
      ))}
      {stuck.map(({ job, slots, reason }) => (
        <p key={job} class="waiting">
          No pool fits {counted(slots, 'instance')} of {job}: {reason}.
        </p>
      ))}
      {steps.slice(-stepsShown).map(({ at, text, failure }) => (
        <p key={`${at} ${text}`} class={failure ? 'failing' : 'quiet'}>
          {clockTime(at)}: {text}
          {failure && `, but ${failure}`}.
        </p>
      ))}
    </Section>
  )
}
