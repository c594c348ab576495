/** `--trace`: runs the machines and the tasks of a recorded cluster instead of a scenario's. */

import type { RunOptions } from '../scenario/run.ts'
import type { Scenario } from '../scenario/shape.ts'
import { readTrace, type Trace } from '../trace/trace.ts'
import type { ArrivalSource } from '../workload/arrival.ts'
import { labelsOfMember, traceArrivals } from '../workload/trace-arrivals.ts'
import type { Flags } from './flags.ts'
import { UsageError } from './usage.ts'

export interface Recorded {
  readonly credit: string
  readonly scenario: Scenario
  readonly machines: NonNullable<RunOptions['machines']>
  arrivals(): ArrivalSource
}

/** If `--members` asks for more machines than were recorded, the recorded ones are repeated. */
export function recordedCluster({ trace, speed = 1, words }: Flags): Recorded | undefined {
  if (trace === undefined) return undefined
  const directory = words[0]
  if (directory === undefined) throw new UsageError('--trace NAME needs the directory of the trace')
  const read = readTrace(trace, directory, speed)
  return clusterOf(
    trace,
    read,
    `${read.tasks.length} tasks of ${trace}, ${speed}× as fast as recorded`,
  )
}

export function clusterOf(trace: string, { members, tasks }: Trace, credit: string): Recorded {
  const member = (machine: number) => members[machine % members.length]!
  const lastMs = tasks.at(-1)?.arrivalMs ?? 0
  return {
    credit,
    scenario: scenarioFor(trace, members.length, Math.ceil(lastMs / 1000) + 1),
    machines: {
      capacity: (machine) => {
        const { cpu, memory, devices } = member(machine)
        return { cpu, memory, disk: 1_000_000, gpu: devices }
      },
      labels: (machine) => labelsOfMember(member(machine)),
    },
    arrivals: () => traceArrivals(tasks, credit),
  }
}

function scenarioFor(name: string, count: number, seconds: number): Scenario {
  return {
    name,
    about: 'The machines and tasks of a recorded cluster.',
    members: {
      count,
      classes: [{ name: 'recorded', weight: 1, cpu: 1, memory: 1, disk: 0, gpu: 0, labels: {} }],
      regions: [{ name: 'one', weight: 1 }],
    },
    links: {
      sameRack: { latency: '100us..300us', jitter: '100us', loss: '0%', duplication: '0%' },
      sameRegion: { latency: '200us..1ms', jitter: '200us', loss: '0%', duplication: '0%' },
    },
    clocks: { skew: '5ms', driftPpm: 20 },
    workload: [],
    faults: [],
    start: 'warm',
    durations: { boot: '120s', bootSpread: '10s', safety: `${seconds}s`, liveness: '120s' },
    expect: ['falseDeaths = 0'],
    idleKnobs: 'fail',
    promises: ['S1', 'S2', 'S3'],
    encode: false,
  }
}
