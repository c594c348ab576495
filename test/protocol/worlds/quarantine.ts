/** Random power losses can hit one job twice in a row, which quarantines it although it is innocent. */
import type { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const trialMs = 60_000

/** Lets time pass until the quarantines that this member knows of have had their retry. */
export function waitOutQuarantines(agents: Agents, member: string): void {
  const view = agents.core(member).view()
  const retries = view.jobs().flatMap(({ quarantine }) => quarantine?.retryAt ?? [])
  if (retries.length > 0) agents.advance(Math.max(0, Math.max(...retries) - view.time()) + trialMs)
}
