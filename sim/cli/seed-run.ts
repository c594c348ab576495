/** Makes the run of one seed from the command line, and the command that repeats it. Workers use it as well. */

import type { Overrides } from '../scenario/file.ts'
import { readScenario } from '../scenario/library.ts'
import { drawScenario, Run, type SeededScenario } from '../scenario/run.ts'
import type { Scenario } from '../scenario/shape.ts'
import type { Flags } from './flags.ts'
import type { Recorded } from './recorded.ts'

export function runOf(
  flags: Flags,
  seed: number,
  { recorded, trace }: { recorded?: Recorded | undefined; trace?: (line: string) => void },
): Run {
  return new Run(scenarioOf(flags, seed, recorded), {
    ...(trace && { trace }),
    ...(recorded && { arrivals: recorded.arrivals(), machines: recorded.machines }),
  })
}

export function scenarioOf(flags: Flags, seed: number, recorded?: Recorded): SeededScenario {
  const { members, shardHolders, seconds } = flags
  const override: Overrides = (scenario) => ({
    ...withHolders(scenario, shardHolders),
    ...(members !== undefined && { members: { ...scenario.members, count: members } }),
    ...(seconds !== undefined && {
      durations: { ...scenario.durations, safety: `${seconds}s` },
    }),
  })
  if (recorded !== undefined) return { ...override(recorded.scenario), seed }
  if (flags.scenario === undefined) return { ...override(drawScenario(seed)), seed }
  return { ...readScenario(flags.scenario, override), seed }
}

function withHolders(scenario: Scenario, shardHolders: Flags['shardHolders']): Scenario {
  if (shardHolders === undefined) return scenario
  const { shardHolders: _, ...unsharded } = scenario
  return shardHolders === 'all' ? unsharded : { ...scenario, shardHolders }
}

export function commandOf(flags: Flags, seed: number): string {
  const { scenario, members, shardHolders, seconds, trace, speed, words } = flags
  const parts = [
    'starling sim',
    scenario !== undefined && `--scenario ${scenario}`,
    trace !== undefined && `--trace ${trace} ${words[0]}`,
    speed !== undefined && `--speed ${speed}`,
    members !== undefined && `--members ${members}`,
    shardHolders !== undefined && `--shard-holders ${shardHolders}`,
    seconds !== undefined && `--seconds ${seconds}`,
    `--seed ${seed}`,
  ]
  return parts.filter(Boolean).join(' ')
}
