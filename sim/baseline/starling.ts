/**
 * Starling's own placement in a packing run. It calls the functions of the agent: the search on the placement ring, the
 * rules of feasibility and score, and the member's admission. A steward knows of a machine what the machine told last.
 * If machines tell it only after every `tellEvery` tasks, the tasks in between are placed by stewards that know nothing
 * of each other: the worst case of many stewards.
 *
 * Not modelled: two stewards that decide at the same moment, and lost messages.
 */

import { defaultConfig } from '../../protocol/base/config.ts'
import type { MemberId } from '../../protocol/base/id.ts'
import { invariant } from '../../protocol/base/invariant.ts'
import { check } from '../../protocol/base/schema.ts'
import { gpuForShare } from '../../protocol/placement/fit/devices.ts'
import {
  type Candidate,
  refusalOf,
  requirementsOf,
  type SlotRequirements,
} from '../../protocol/placement/fit/feasibility.ts'
import { Occupancy } from '../../protocol/placement/fit/occupancy.ts'
import { penaltyOf, scoreOf } from '../../protocol/placement/fit/score.ts'
import { refusalOfSpec } from '../../protocol/placement/host/admission.ts'
import { GpuDemand } from '../../protocol/placement/job/gpu-demand.ts'
import { CandidateSearch } from '../../protocol/placement/search/candidate-search.ts'
import { CapacityIndex } from '../../protocol/placement/search/capacity-index.ts'
import { keyOfSlot } from '../../protocol/placement/state/placement-ring.ts'
import { sharedGpuKey } from '../../protocol/records/job/device-amounts.ts'
import { type JobSpec, jobSchema } from '../../protocol/records/job/job.ts'
import { noResources, type Resources, withDevices } from '../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import { type Demand, deviceMilli, gpusOf, type TraceMember } from '../trace/trace.ts'
import type { Machines } from './machines.ts'
import type { Choice, Packer } from './packing.ts'
import { ringOf } from './ring-of.ts'

export interface StarlingKnobs {
  /** After how many tasks the machines tell what they have free. With 1 they tell it at once. */
  readonly tellEvery: number
  readonly candidates: number
  readonly candidatesSpilled: number
}

export const usualKnobs: StarlingKnobs = {
  tellEvery: 1,
  candidates: defaultConfig.candidates,
  candidatesSpilled: defaultConfig.candidatesSpilled,
}

export class StarlingPacker implements Packer {
  readonly #machines: Machines
  readonly #knobs: StarlingKnobs
  readonly #ring: ReturnType<typeof ringOf>
  readonly #nodes: readonly NodeBody[]
  readonly #candidates: Candidate[]
  readonly #capacityIndex = new CapacityIndex((member) => this.#candidateOf(member))
  readonly #demand = new GpuDemand()
  readonly #now = 0
  #answered: number | undefined
  /** How many requests were sent, and how many members were considered. */
  asks = 0
  seen = 0

  constructor(machines: Machines, knobs: StarlingKnobs = usualKnobs) {
    this.#machines = machines
    this.#knobs = knobs
    this.#ring = ringOf(machines.members)
    this.#nodes = machines.members.map(nodeOf)
    this.#candidates = machines.members.map((_, i) => this.#told(i))
  }

  choose(task: Demand, sequence: number): Choice | undefined {
    this.#listen(sequence)
    const spec = specOf(`task-${sequence}`, task)
    this.#demand.note(spec.id, { spec, count: 1 })
    const declined = new Set<MemberId>()
    for (;;) {
      const machine = this.decide(spec, declined)
      if (machine === undefined) return undefined
      this.asks++
      if (this.#admits(machine, spec)) {
        this.#answered = machine
        const { gpuShare } = spec.tasks[0]!.resources
        return { machine, ...(gpuShare && { device: gpuForShare(gpuShare, this.#free(machine)) }) }
      }
      if (this.#isFresh) this.tell(machine)
      declined.add(this.#machines.members[machine]!.name)
    }
  }

  /** Learns what machines have told since the last task. */
  #listen(sequence: number): void {
    if (this.#isFresh) {
      if (this.#answered !== undefined) this.tell(this.#answered)
      return
    }
    if (sequence % this.#knobs.tellEvery > 0) return
    for (let i = 0; i < this.#machines.size; i++) this.tell(i)
  }

  /** Tells the stewards what the machine has free now. */
  tell(machine: number): void {
    this.#candidates[machine] = this.#told(machine)
    this.#capacityIndex.note(this.#machines.members[machine]!.name)
  }

  get #isFresh(): boolean {
    return this.#knobs.tellEvery === 1
  }

  /** What a steward does: it searches for candidates and chooses the best. */
  decide(spec: JobSpec, declined: ReadonlySet<MemberId> = nobody): number | undefined {
    const requirements = requirementsOf(spec, undefined, this.#demand.kinds())
    const occupancy = new Occupancy(spec, () => undefined)
    const search = new CandidateSearch({
      ring: this.#ring.ring,
      key: keyOfSlot(spec.id, 0),
      capacityIndex: this.#capacityIndex,
      requirements,
      breadth: this.#knobs,
      skips: declined.size === 0 ? undefined : (member) => declined.has(member),
      reserved: () => noResources,
      penalty: (member) => penaltyOf(requirements, member, occupancy, 0),
      judge: (member) => this.#judge(requirements, member, occupancy),
    })
    this.seen += search.seen
    return this.#ring.machines[search.bestIndex()]
  }

  #judge(
    requirements: SlotRequirements,
    member: MemberId,
    occupancy: Occupancy,
  ): number | undefined {
    const candidate = this.#candidateOf(member)
    if (refusalOf(requirements, candidate, occupancy, this.#now) !== undefined) return undefined
    return scoreOf(requirements, candidate, occupancy)
  }

  #candidateOf(member: MemberId): Candidate {
    return this.#candidates[this.#ring.indexOf.get(member)!]!
  }

  /** What the member does: it decides by what is really free. */
  #admits(machine: number, spec: JobSpec): boolean {
    const own = {
      member: this.#machines.members[machine]!.name,
      node: this.#nodes[machine]!,
      isDraining: false,
      free: this.#free(machine),
      hostPorts: () => new Set<number>(),
    }
    return refusalOfSpec(spec, own, this.#now) === undefined
  }

  /** What the machine says about itself. */
  #told(machine: number): Candidate {
    const member = this.#machines.members[machine]!.name
    const node = this.#nodes[machine]
    return { member, state: 'alive', node, draining: false, free: this.#free(machine) }
  }

  /** A GPU that is taken as a whole counts as one whose shares are all taken, so that each keeps its number. */
  #free(machine: number): Resources {
    const { cpu, memory, share, deviceAt, members } = this.#machines
    const gpu = members[machine]!.devices
    const free = { cpu: cpu[machine]!, memory: memory[machine]!, disk: 0, gpu }
    if (gpu === 0) return free
    const taken = [...share.subarray(deviceAt[machine], deviceAt[machine + 1])].flatMap(
      (left, i) => (left < deviceMilli ? [[sharedGpuKey(i), left - deviceMilli] as const] : []),
    )
    return withDevices(free, taken.length > 0 ? Object.fromEntries(taken) : undefined)
  }
}

const nobody: ReadonlySet<MemberId> = new Set()

function nodeOf({ name, cpu, memory, devices, model }: TraceMember): NodeBody {
  return {
    name,
    addresses: [],
    labels: devices === 0 ? {} : { [modelLabel]: model },
    capacity: { cpu, memory, disk: 0, gpu: devices },
    runtimes: ['process'],
    host: '127.0.0.1',
    version: 'sim',
    awayUntil: null,
  }
}

const modelLabel = 'gpu-model'
const template = templateOf()

function templateOf(): JobSpec {
  const tasks = [{ name: 'main', process: { command: ['true'] } }]
  const result = check(jobSchema, { id: 'task', type: 'batch', count: 1, tasks })
  invariant(result.ok, 'the template for tasks of a trace is not a valid job')
  return result.value
}

/** Makes a job with one slot of the task. The GPU models that it accepts become a constraint. */
export function specOf(id: string, task: Demand): JobSpec {
  const { cpu, memory, models } = task
  const resources = { cpu, memory, disk: 0, ...gpusOf(task) }
  const constraints: JobSpec['constraints'] =
    models.length === 0
      ? []
      : [{ attribute: modelLabel, operator: 'like', value: models.join('|') }]
  return { ...template, id, tasks: [{ ...template.tasks[0]!, resources }], constraints }
}
