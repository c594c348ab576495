/** Waits until an agent that has just started has compared its records with another agent, if one is in reach. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterView } from '../../protocol/contract/view.ts'

/** If no other agent has answered after this time, the agent serves what it has (guarantee S8). */
const aloneAfterMs = 2000
/** A comparison that cannot finish, for example because of a wrong clock, must not keep the API closed. */
const waitMaxMs = 20_000
const pollMs = 20

interface CatchUpInit {
  view(): ClusterView
  hasCompared(): boolean
  isClosing(): boolean
  /** It was given the address of another agent. */
  readonly joins: boolean
}

export async function catchUp(init: CatchUpInit): Promise<void> {
  const view = init.view()
  const knowsOthers = view
    .nodeBriefs()
    .some(({ id, state }) => id !== view.self && state !== 'left')
  if (!knowsOthers && !init.joins) return
  const startedAt = performance.now()
  while (!init.hasCompared() && !init.isClosing()) {
    const waitedMs = performance.now() - startedAt
    if (waitedMs > waitMaxMs || (waitedMs > aloneAfterMs && !hasPeers(init.view()))) return
    await sleep(pollMs)
  }
}

function hasPeers(view: ClusterView): boolean {
  return view.nodeBriefs().some(({ id, state }) => id !== view.self && state === 'alive')
}
