/**
 * Faults that replace the random ones in some runs. A few cases need several steps in a row, and unrelated faults
 * nearly always interrupt them.
 */
import type { Dice, FeatureName, Part } from './features.ts'

export type Focus = Required<Pick<Part, 'workload' | 'faults'>>

const focuses: { readonly [feature in FeatureName]?: readonly ((dice: Dice) => Focus)[] } = {
  singletons: [returningMajority],
  volumes: [fullDisks, busyOperator, partialNews],
}

/** Returns a focus for one in four runs that have a feature with one. */
export function drawFocus(dice: Dice, names: readonly FeatureName[]): Focus | undefined {
  const possible = names.flatMap((name) => focuses[name] ?? [])
  return dice.random.chance(1, 4) ? dice.random.pick(possible)?.(dice) : undefined
}

/** A majority of the nodes shuts down, and comes back in a network partition of its own. */
function returningMajority({ random, members }: Dice): Focus {
  const names = Array.from({ length: members }, (_, index) => `n${index}`)
  const majority = Math.min(members - 1, Math.floor(members / 2) + 1)
  const target = { members: random.sample(names, majority).sort() }
  const at = 5 + random.below(10)
  const down = 8 + random.below(10)
  const faults = [
    { fault: 'stop-agent', at: `${at}s`, target, for: `${down}s` },
    { fault: 'cut', at: `${at + down - 1}s`, target, for: '70s..100s' },
  ]
  return { workload: [], faults }
}

/** Disks fill up while instances start and volumes are deleted, and nodes lose what they could not write. */
function fullDisks(): Focus {
  const faults = [
    { fault: 'fill-disk', at: '1s', mean: '4s', target: { count: 1 }, for: '2s..12s' },
    { fault: 'power-off', at: '10s', mean: '30s', target: { count: 1 }, for: '2s..15s' },
  ]
  return { workload: [operator('3s', { pause: 2, wipe: 2, grow: 1 })], faults }
}

/** One node is away for a while. Its recovered volumes are then moved and deleted. */
function busyOperator(): Focus {
  const outage = { fault: 'power-off', at: '35s', target: { count: 1 }, for: '10s..20s' }
  const later = { ...operator('2s', { move: 3, wipe: 1 }), at: '55s' }
  return { workload: [operator('1s', { recover: 1 }), later], faults: [outage] }
}

/** Links flap during recoveries, so a node often has only some of the records of one. */
function partialNews(): Focus {
  const faults = [
    { fault: 'cut', at: '20s', mean: '15s', target: { count: 1 }, for: '8s..25s' },
    {
      fault: 'flap',
      at: '10s',
      mean: '15s',
      target: { count: 1 },
      down: '3s..20s',
      up: '50ms..2s',
      for: '20s..40s',
    },
  ]
  return { workload: [operator('1s', { recover: 1 })], faults }
}

function operator(mean: string, acts: object): object {
  return { load: 'volume-commands', at: '20s', mean, pauses: '3s..10s', acts }
}
