/**
 * Plays the users: they submit, scale, edit and delete jobs, each time at an agent drawn at random. What they do comes
 * from the scenario or from a trace. What they were told goes into the ledger.
 */

import type { JobId } from '../../protocol/base/id.ts'
import { interned } from '../../protocol/base/interned.ts'
import { parseDurationUs } from '../../protocol/base/quantity.ts'
import type { Random } from '../../protocol/base/random.ts'
import type { Command, Reply } from '../../protocol/contract/request.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { keepDefault } from '../../protocol/records/job/batch.ts'
import { lookUs, Provider } from '../autoscale/provider.ts'
import { specOfTraffic, stepUs, Traffic } from '../autoscale/traffic.ts'
import { even } from '../base/distribution.ts'
import { countRange, durationUs, sharePpm } from '../base/quantity.ts'
import { RoomChecker } from '../checker/room.ts'
import { PlayedFrameworks } from '../frameworks/frameworks.ts'
import type { Machine } from '../machine/machine.ts'
import type { Scenario } from '../scenario/shape.ts'
import type {
  ActShape,
  ArrivalsShape,
  ClientsShape,
  CommandsShape,
  JobsShape,
  MachinesShape,
  MeshShape,
  RebalanceShape,
  TrafficShape,
  VolumeCommandsShape,
  WorkloadShape,
} from '../scenario/workload-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { ArrivalSource } from './arrival.ts'
import { type Act, arrivalTimes, drawAct } from './arrivals.ts'
import { type DrawnJob, drawJob, type Sizes, usualSizes } from './job.ts'
import { Ledger } from './ledger.ts'
import { Locks } from './locks.ts'
import { Lookups } from './lookups.ts'
import { Operator } from './operator.ts'
import { Rebalances } from './rebalances.ts'
import { StateFiller, shareWeightOf } from './state-filler.ts'
import { VolumeOperator } from './volume-operator.ts'
import { Writer } from './writer.ts'

/** After so many draws of a machine that is down, one is drawn from the list of those that are up. */
const triesMax = 20
const slotsMax = 10_000
const usualPriority = 50

/** What follows for the slots of a job once a request is acknowledged. */
interface Slots {
  /** So many must run from then on. Of a batch job none must, because its slots may have ended. */
  readonly wanted: number
  /** So many have to be placed. */
  readonly placed: number
}

const none: Slots = { wanted: 0, placed: 0 }

export class Workload {
  readonly ledger = new Ledger()
  /** How often users did each of these. */
  readonly acts = { submit: 0, scale: 0, edit: 0, delete: 0 }
  readonly traffic: Traffic[] = []
  readonly providers: Provider[] = []
  readonly rebalances: Rebalances
  readonly volumeOperator: VolumeOperator
  readonly writer: Writer
  readonly locks: Locks
  readonly lookups: Lookups
  readonly room = new RoomChecker()
  readonly frameworks: PlayedFrameworks
  readonly #simulator: Simulator
  readonly #random: Random
  readonly #jobs: JobId[] = []
  readonly #groups = new Map<JobId, string>()
  /** Undefined unless the scenario has one. */
  #operator: Operator | undefined
  #named = 0
  #isStopped = false

  constructor(simulator: Simulator, random: Random) {
    this.#simulator = simulator
    this.#random = random
    simulator.commandWatchers.push((command) => this.ledger.noteGiven(command, simulator.nowUs))
    this.volumeOperator = new VolumeOperator(simulator, random, (delayUs, run) =>
      this.#after(delayUs, run),
    )
    this.writer = new Writer(simulator, random)
    this.locks = new Locks(simulator, random)
    this.lookups = new Lookups(simulator, random)
    this.rebalances = new Rebalances(simulator)
    this.frameworks = new PlayedFrameworks(simulator)
  }

  /** Plays the workload of a scenario. Its times count from now, and no job arrives after `endUs`. */
  play(entries: readonly WorkloadShape[], endUs: number): void {
    for (const entry of entries) {
      if (entry.load === 'jobs') this.#playJobs(entry)
      else if (entry.load === 'arrivals') this.#playArrivals(entry, endUs)
      else if (entry.load === 'traffic')
        this.#after(durationUs(entry.at), () => this.#playTraffic(entry))
      else if (entry.load === 'machines')
        this.#after(durationUs(entry.at), () => this.#playMachines(entry))
      else if (entry.load === 'rebalance') this.#playRebalance(entry)
      else if (entry.load === 'volume-commands') this.#playVolumeCommands(entry, endUs)
      else if (entry.load === 'commands') this.#playCommands(entry, endUs)
      else if (entry.load === 'mesh') this.#playMesh(entry)
      else if (entry.load === 'fill-state')
        this.#after(durationUs(entry.at), () => this.#playFillState(shareWeightOf(entry)))
      else if (entry.load === 'framework')
        this.#after(durationUs(entry.at), () => this.frameworks.play(entry, this.#random))
      else if ('mean' in entry) this.#playClients(entry, endUs)
      else this.#after(durationUs(entry.at), () => this.#playActs(entry))
    }
  }

  /** An admin says who gets the room when it is scarce, and how many nodes hold allocations. */
  setRules({
    preemption,
    quotas = {},
    shardHolders,
  }: Pick<Scenario, 'preemption' | 'quotas' | 'shardHolders'>): void {
    const commands = Object.entries(quotas).map(
      ([folder, quota]): Command => ({ type: 'set-quota', folder, quota, copies: null }),
    )
    if (preemption) commands.push({ type: 'set-preemption', isOn: true, copies: null })
    if (shardHolders)
      commands.push({ type: 'set-shard-holders', holders: shardHolders, copies: null })
    for (const command of commands)
      this.#anyone()?.request(command, ({ ok }) => {
        if (!ok) this.ledger.refused++
      })
  }

  /** Submits the jobs of a source, each when its time comes. */
  follow(source: ArrivalSource): void {
    const startUs = this.#simulator.nowUs
    const proceed = () => {
      const arrival = source.next()
      if (arrival === undefined) return
      this.#after(Math.max(0, startUs + arrival.atUs - this.#simulator.nowUs), () => {
        this.#submit(arrival.job, arrival.spec, 1, arrival.runsUs)
        proceed()
      })
    }
    proceed()
  }

  stop(): void {
    this.#isStopped = true
    this.frameworks.stop()
  }

  /** The operator ends what waits for a person. Call it from time to time once the faults are over. */
  tidyUp(): void {
    const operator = this.#operator
    if (operator !== undefined) this.#command((view) => operator.tidyUp(view))
  }

  /** Submits a job to this machine. Its count and size are drawn if they are not given. */
  submit(machine: Machine, job: JobId, fixed: { count?: number; cpu?: number } = {}): void {
    const sizes = { ...usualSizes, ...fixed }
    const { spec, count } = drawJob(job, sizes, this.#random)
    if (!this.#jobs.includes(job)) this.#jobs.push(job)
    this.#ask(machine, job, { wanted: count, placed: count }, submission(spec))
  }

  /** Users leave this job alone, and no count of it is promised to them. */
  #playTraffic(entry: TrafficShape): void {
    const traffic = new Traffic(this.#simulator, entry, this.#random)
    this.traffic.push(traffic)
    this.acts.submit++
    this.#askAnyone(entry.job, none, submission(specOfTraffic(entry)))
    this.#repeat(stepUs, () => traffic.step())
  }

  #playMachines(entry: MachinesShape): void {
    const provider = new Provider(this.#simulator, entry)
    this.providers.push(provider)
    this.#repeat(lookUs, () => provider.look())
  }

  #playMesh({ at, cidr }: MeshShape): void {
    const command = { type: 'set-mesh', isOn: true, cidr, isForced: true, copies: null } as const
    this.#after(durationUs(at), () => this.#command(() => [command]))
  }

  #playFillState(shareWeight: number): void {
    const filler = new StateFiller(this.#simulator.machines[0]!, this.room, shareWeight)
    this.#repeat(filler.stepUs, () => filler.step())
  }

  #repeat(everyUs: number, run: () => void): void {
    this.#after(everyUs, () => {
      run()
      this.#repeat(everyUs, run)
    })
  }

  #playJobs(entry: JobsShape): void {
    const drawn = this.#drawJobs(entry)
    const gapUs = Math.floor(durationUs(entry.within) / drawn.length)
    drawn.forEach((job, i) => {
      const runsUs = entry.type === 'batch' ? undefined : job.runsUs
      this.#after(durationUs(entry.at) + i * gapUs, () =>
        this.#submit(job.spec.id as JobId, job.spec, job.count, runsUs),
      )
    })
  }

  /** Draws as many jobs as the entry says, or as many as fill that share of the cluster. */
  #drawJobs(entry: JobsShape): DrawnJob[] {
    const room = { cpu: 0, memory: 0 }
    for (const { capacity } of this.#simulator.machines) {
      room.cpu += capacity.cpu
      room.memory += capacity.memory
    }
    const fillPpm = entry.fill === undefined ? Infinity : sharePpm(entry.fill)
    const jobs: DrawnJob[] = []
    const asked = { cpu: 0, memory: 0 }
    const isEnough = () =>
      jobs.length >= (entry.jobs ?? Infinity) ||
      asked.cpu * 1_000_000 >= room.cpu * fillPpm ||
      asked.memory * 1_000_000 >= room.memory * fillPpm
    while (!isEnough()) {
      const job = drawJob(this.#name(entry), entry, this.#random)
      jobs.push(job)
      asked.cpu += job.cpu
      asked.memory += job.memory
    }
    return jobs
  }

  #playArrivals(entry: ArrivalsShape, endUs: number): void {
    this.#atArrivals(arrivalTimes(entry, endUs, this.#random), () =>
      this.#act(drawAct(entry.acts, this.#random), entry),
    )
  }

  #atArrivals(times: Iterator<number, void>, run: () => void): void {
    const startUs = this.#simulator.nowUs
    const proceed = () => {
      const { value: atUs } = times.next()
      if (atUs === undefined) return
      this.#after(startUs + atUs - this.#simulator.nowUs, () => {
        run()
        proceed()
      })
    }
    proceed()
  }

  #playVolumeCommands(entry: VolumeCommandsShape, endUs: number): void {
    for (const atUs of arrivalTimes({ ...entry, low: '100%' }, endUs, this.#random))
      this.#after(atUs, () => this.volumeOperator.play(entry))
  }

  #playCommands(entry: CommandsShape, endUs: number): void {
    const operator = this.#operator ?? new Operator(this.#simulator, this.#random)
    if (this.#operator === undefined) this.#command((view) => operator.settings(view))
    this.#operator = operator
    for (const atUs of arrivalTimes({ ...entry, low: '100%' }, endUs, this.#random))
      this.#after(atUs, () =>
        this.#command((view) => [operator.draw(entry.acts, view) ?? []].flat()),
      )
  }

  #playClients(entry: ClientsShape, endUs: number): void {
    const client = { writes: this.writer, locks: this.locks, lookups: this.lookups }[entry.load]
    this.#atArrivals(arrivalTimes({ ...entry, low: '100%' }, endUs, this.#random), () => {
      const machine = this.#anyone()
      if (machine !== undefined && !machine.isFrozen) client.step(machine)
    })
  }

  /** Looks at any agent, and gives it the commands that follow from that. */
  #command(commandsFor: (view: ClusterView) => readonly Command[]): void {
    const machine = this.#anyone()
    if (machine === undefined || machine.isFrozen) return
    for (const command of commandsFor(machine.core.view())) machine.request(command, () => {})
  }

  #playRebalance(entry: RebalanceShape): void {
    this.#after(durationUs(entry.at), () => {
      const machine = this.#anyone()
      if (machine !== undefined) this.rebalances.play(entry, machine)
    })
  }

  /** Scales, edits or deletes a share of the jobs that exist now. */
  #playActs(entry: ActShape): void {
    const harm = entry.takesMachineDown && { takesMachineDown: entry.takesMachineDown }
    const chosen = this.#jobs.filter(() => this.#random.chance(sharePpm(entry.share), 1_000_000))
    const gapUs = Math.floor(durationUs(entry.within) / Math.max(1, chosen.length))
    chosen.forEach((job, i) => {
      this.#after(i * gapUs, () => {
        if (entry.load === 'scale') this.#scale(job, this.#wanted(job) * (entry.times ?? 1))
        else if (entry.load === 'delete') this.#delete(job)
        else this.#edit(job, { ...usualSizes, count: this.#wanted(job), ...harm })
      })
    })
  }

  #act(act: Act, sizes: Sizes & { readonly type: string }): void {
    const { group } = sizes
    const jobs = group ? this.#jobs.filter((each) => this.#groups.get(each) === group) : this.#jobs
    const job = this.#random.pick(jobs)
    if (act === 'submit' || job === undefined) {
      const drawn = drawJob(this.#name(sizes), sizes, this.#random)
      const runsUs = sizes.type === 'batch' ? undefined : drawn.runsUs
      this.#submit(drawn.spec.id as JobId, drawn.spec, drawn.count, runsUs)
    } else if (act === 'scale') this.#scale(job, even(this.#random, countRange(sizes.count)))
    else if (act === 'edit') this.#edit(job, sizes)
    else this.#delete(job)
  }

  #submit(job: JobId, spec: DrawnJob['spec'], count: number, runsUs: number | undefined): void {
    this.acts.submit++
    this.#jobs.push(job)
    if (spec.type === 'batch') {
      const { nowUs, skippedUs } = this.#simulator
      const { keep = keepDefault } = (spec.batch ?? {}) as { keep?: string }
      this.ledger.expiresUs.set(job, nowUs + skippedUs + (parseDurationUs(keep) ?? 0))
    }
    const wanted = spec.type === 'batch' ? 0 : count
    this.#askAnyone(job, { wanted, placed: count }, submission(spec))
    if (runsUs !== undefined) this.#after(runsUs, () => this.#delete(job))
  }

  #scale(job: JobId, wanted: number): void {
    this.acts.scale++
    const count = Math.min(wanted, slotsMax)
    const command = { type: 'scale-job', job, count, ifMatch: null, copies: null } as const
    this.#askAnyone(job, { wanted: count, placed: 0 }, command)
  }

  #edit(job: JobId, sizes: Sizes): void {
    this.acts.edit++
    const { spec, count } = drawJob(job, sizes, this.#random)
    this.#askAnyone(job, { wanted: count, placed: count }, submission(spec))
  }

  #delete(job: JobId): void {
    this.acts.delete++
    this.ledger.deletes.add(job)
    this.#askAnyone(job, none, { type: 'delete-job', job, ifMatch: null, copies: null })
  }

  #wanted(job: JobId): number {
    return this.ledger.wanted.get(job) ?? 0
  }

  #name({ folder, group }: Sizes): JobId {
    const job = interned(`${folder === undefined ? '' : `${folder}/`}job-${this.#named++}`)
    if (group !== undefined) this.#groups.set(job, group)
    return job
  }

  #askAnyone(job: JobId, slots: Slots, command: Command): void {
    const machine = this.#anyone()
    if (machine !== undefined) this.#ask(machine, job, slots, command)
  }

  #anyone(): Machine | undefined {
    for (let tries = 0; tries < triesMax; tries++) {
      const machine = this.#random.pick(this.#simulator.machines)
      if (machine?.isUp) return machine
    }
    return this.#random.pick(this.#simulator.up())
  }

  #ask(machine: Machine, job: JobId, slots: Slots, command: Command): void {
    machine.request(command, (reply) => this.#note(job, slots, command, reply))
  }

  #note(job: JobId, { wanted, placed }: Slots, command: Command, reply: Reply): void {
    const { type } = command
    if (!reply.ok) {
      this.ledger.refused++
      return
    }
    const { nowUs, metrics } = this.#simulator
    this.ledger.acknowledged.push({ job, type, atUs: nowUs, copies: reply.copies })
    if (wanted === 0 || this.ledger.deletes.has(job)) this.ledger.wanted.delete(job)
    else this.ledger.wanted.set(job, wanted)
    if (command.type !== 'submit-job' || !reply.created) return
    const { priority = usualPriority } = command.spec as { priority?: number }
    metrics.wanted(job, placed, nowUs, priority > usualPriority)
  }

  #after(delayUs: number, run: () => void): void {
    const place = { destination: -1, source: -1 }
    this.#simulator.schedule(Math.max(1, delayUs), 'request', place, () => {
      if (!this.#isStopped) run()
    })
  }
}

function submission(spec: DrawnJob['spec']): Command {
  return { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null }
}
