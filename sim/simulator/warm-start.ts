/**
 * Starts a cluster that is warm at once. All agents run, and each knows every member, every node's record and what
 * every node has free, as after a boot that has settled.
 *
 * A real boot of 10,000 agents handles 10,000 × 10,000 records. Here a single core, which runs on no machine, reads the
 * journal of such a boot, and all others begin with what it knows. Each disk holds the same journal; what its agent
 * writes comes on top. The journals lack only the line that counts starts, so each agent has the incarnation that the
 * others know already, and announces nothing.
 *
 * Links open without handshakes. No member remembers who told it what. So members that come later are not told what was
 * free at the start, only what changes after it.
 */
import { type Cell, cellsOf } from '../quiet/cell.ts'
import type { Simulator } from './simulator.ts'

/** By then each agent has made its first write, and has asked for its links. */
const startUs = 10_000

/** `cell` splits the machines into groups of so many, in order. A member knows only its own group. */
export function startWarm(simulator: Simulator, cell = simulator.machines.length): void {
  simulator.links.startWarm(startUs)
  for (const each of cellsOf(simulator, cell)) startTogether(each)
}

function startTogether({ machines, state }: Cell): void {
  const { journal, template } = state
  for (const machine of machines) {
    machine.disk.restore(journal)
    machine.start([], template)
  }
}
