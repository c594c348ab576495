/** Finds another agent to go on with when the one behind the page is gone. Each has a replica, and serves this page. */
import { effect, signal } from '@preact/signals'
import type { OtherAgent } from '../../api/cluster/other-agents.ts'
import { ask } from './client.ts'
import { holdsWork } from './drafts.ts'
import { silentMs, staleMs } from './link.ts'
import { live } from './live.ts'

/** An agent that is started again is back within so long, and then nobody has to move. */
const waitMs = 5000
const probeTimeoutMs = 1000

/** Asked for in good time: once the agent is gone, it cannot tell any more. */
export const otherAgents = live(
  async () => (await ask<{ items: OtherAgent[] }>('/v1/cluster/agents')).items,
  { on: ['member-changed'], everyMs: 60_000 },
)

/** One that answers, while the page's own agent does not. */
export const nextAgent = signal<OtherAgent | undefined>(undefined)

/** The same page at that agent. A token is not taken along, since the browser would remember it with the address. */
export function linkAt({ api }: OtherAgent): string {
  return `${new URL(api).origin}/${location.hash}`
}

let isSearching = false

async function search(): Promise<void> {
  if (isSearching) return
  isSearching = true
  nextAgent.value = await Promise.any((otherAgents.value.value ?? []).map(probe)).catch(
    () => undefined,
  )
  isSearching = false
  const next = nextAgent.value
  if (next !== undefined && !next.needsToken && !holdsWork() && silentMs.value > waitMs)
    location.replace(linkAt(next))
}

/** The answer cannot be read, as it comes from another address. That it comes is enough. */
async function probe(agent: OtherAgent): Promise<OtherAgent> {
  const signal = AbortSignal.timeout(probeTimeoutMs)
  await fetch(`${new URL(agent.api).origin}/healthz`, { mode: 'no-cors', signal })
  return agent
}

effect(() => {
  if (staleMs.value === undefined) nextAgent.value = undefined
  else if (silentMs.value > waitMs && nextAgent.peek() === undefined) void search()
})
