/** A cell is a group of machines that know only each other at the start. Their cores share what is equal. */
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { type InitialState, initialStateOf } from './initial-state.ts'
import { share } from './shared-rings.ts'

export interface Cell {
  readonly machines: readonly Machine[]
  readonly state: InitialState
}

/** Splits the machines into cells of that size, in order. */
export function* cellsOf(simulator: Simulator, size: number): Iterable<Cell> {
  for (let first = 0; first < simulator.machines.length; first += size) {
    const machines = simulator.machines.slice(first, first + size)
    if (machines.length < simulator.machines.length) separate(simulator, machines)
    yield { machines, state: initialStateOf(simulator, machines) }
  }
}

/**
 * Gives the cell structures of its own to share. Some are searched from end to end, so others should not be in them.
 */
function separate({ shared, config }: Simulator, machines: readonly Machine[]): void {
  const own = shared && share(config, shared.maps.rule)
  for (const machine of machines) machine.cores.shared = own
}
