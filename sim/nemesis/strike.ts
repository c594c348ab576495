/**
 * What each fault does to the machines that it strikes. Each function returns one that ends the fault, and counts in
 * `tally.effect` what happened only because of it.
 */
import { unreachable } from '../../protocol/base/invariant.ts'
import type { Random } from '../../protocol/base/random.ts'
import type { Condition } from '../base/condition.ts'
import { even } from '../base/distribution.ts'
import { countRange, durationRangeUs, durationUs, type Range, sharePpm } from '../base/quantity.ts'
import type { Machine } from '../machine/machine.ts'
import { Barrier } from '../network/network.ts'
import type { FaultShape } from '../scenario/fault-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { floodMachine } from './flood.ts'

/** What a fault needs to strike. */
export interface Scene {
  readonly simulator: Simulator
  readonly random: Random
  readonly targets: readonly Machine[]
  /** The machines on the other side of a cut. */
  readonly others: readonly Machine[]
  readonly tally: { effect: number }
  after(delayUs: number, run: () => void): void
  /** Reports a broken promise that the fault itself has found. */
  complain(violation: string): void
}

/** Ends a fault. Calling it again does nothing. */
export type Undo = () => void

/** How often a slow agent notices that its event loop is late. */
const noticeUs = 1_000_000
/** An operator repeats a command at this interval, until it is confirmed or the run ends. */
const retryUs = 2_000_000

export function strike(fault: FaultShape, scene: Scene): Undo {
  switch (fault.fault) {
    case 'kill-agent':
      return each(scene, (machine) => kill(scene, machine, 'agent'))
    case 'power-off':
      return each(scene, (machine) => kill(scene, machine, 'machine'))
    case 'restart-agent':
      return each(scene, (machine) => stopAgent(scene, machine, true))
    case 'stop-agent':
      return each(scene, (machine) => stopAgent(scene, machine, false))
    case 'freeze':
      return each(scene, (machine) => freeze(scene, machine))
    case 'destroy':
      return each(scene, (machine) => destroy(scene, machine))
    case 'replace':
      return replace(scene, fault)
    case 'roll-back-disk':
      return each(scene, (machine) => rollBackDisk(scene, machine))
    case 'skip-time':
      return skipTime(scene, durationUs(fault.by))
    case 'cut':
      return cut(scene, true, true, 'cut off')
    case 'deafen':
      return cut(scene, fault.direction === 'in', fault.direction === 'out', 'deaf')
    case 'flap':
      return flap(scene, durationRangeUs(fault.down), durationRangeUs(fault.up))
    case 'lose':
      return each(scene, (machine) => losePackets(scene, machine, sharePpm(fault.loss)))
    case 'slow':
      return each(scene, (machine) => slowDown(scene, machine, durationRangeUs(fault.delay)))
    case 'fill-disk':
      return each(scene, (machine) => fillDisk(scene, machine))
    case 'jump-clock':
      return each(scene, (machine) => jumpClock(scene, machine, fault.by))
    case 'evict':
      return each(scene, (machine) => evict(scene, machine))
    case 'change-address':
      return each(scene, (machine) => changeAddress(scene, machine))
    case 'drain':
      return each(scene, (machine) => drain(scene, machine))
    case 'add-members':
      return addMembers(
        scene,
        even(scene.random, countRange(fault.count)),
        durationUs(fault.skew ?? '0s'),
        fault.besideSeed ?? false,
      )
    case 'flood':
      return each(scene, (machine) => flood(scene, machine, fault.perSecond))
    case 'fail-starts':
      return each(scene, (machine) =>
        failStarts(scene, machine, sharePpm(fault.share), fault.outage ?? false),
      )
    default:
      return unreachable(fault)
  }
}

function each({ targets }: Scene, act: (machine: Machine) => Undo): Undo {
  const undos = targets.map(act)
  return () => {
    for (const undo of undos.splice(0)) undo()
  }
}

function kill(
  { simulator, tally, random }: Scene,
  machine: Machine,
  what: 'agent' | 'machine',
): Undo {
  if (!machine.isUp) return () => {}
  if (what === 'agent') machine.killAgent()
  else machine.powerOff()
  tally.effect++
  return () => restart(simulator, machine, random)
}

function stopAgent(
  { simulator, tally, random }: Scene,
  machine: Machine,
  keepTasks: boolean,
): Undo {
  if (!machine.isUp) return () => {}
  tally.effect++
  machine.receive({ type: 'leave-requested', keepTasks })
  return () => {
    if (machine.isUp) machine.killAgent()
    restart(simulator, machine, random)
  }
}

function freeze(scene: Scene, machine: Machine): Undo {
  if (!machine.isUp) return () => {}
  scene.tally.effect++
  mark(scene, [machine], 'frozen')
  const thaw = machine.freeze()
  return () => {
    thaw()
    mark(scene, [machine], 'up')
  }
}

function destroy({ simulator, tally }: Scene, machine: Machine): Undo {
  if (machine.isDestroyed) return () => {}
  machine.powerOff()
  machine.isDestroyed = true
  machine.disk.destroy()
  machine.runtime.clear()
  simulator.diskLosses.note(simulator.nowUs)
  simulator.metrics.mark(machine.index, 'not there', simulator.nowUs)
  tally.effect++
  return () => {}
}

/** The new machines join those that remain. If none remains, the first one starts a new cluster. */
function replace(
  scene: Scene,
  { sameName, forget }: Extract<FaultShape, { fault: 'replace' }>,
): Undo {
  const { simulator, random, targets } = scene
  const lost = targets.filter(({ isDestroyed }) => !isDestroyed)
  for (const old of lost) destroy(scene, old)
  const remaining = simulator.machines.filter(({ isDestroyed }) => !isDestroyed)
  for (const old of lost) {
    old.isAbandoned = !forget
    const others = simulator.machines.filter(({ isDestroyed }) => !isDestroyed)
    const seeds = remaining.length > 0 ? [...remaining] : others
    const name = sameName ? old.name : undefined
    const machine = simulator.addMachine(undefined, { joins: seeds.length > 0, name })
    simulator.network.placeBeside(machine.index, old.index)
    machine.start([])
    for (const seed of random.sample(seeds, 3)) simulator.links.dialler.join(machine, seed)
    if (forget) forgetLater(scene, old)
  }
  return () => {}
}

/** Asks until an agent confirms it. Agents refuse while they take the node for alive. */
function forgetLater(scene: Scene, old: Machine): void {
  let isDone = false
  const ask = (): void => {
    if (isDone) return
    const command = { type: 'forget-node', member: old.id, copies: null } as const
    scene.random.pick(scene.simulator.up())?.request(command, ({ ok }) => {
      isDone ||= ok
    })
    scene.after(retryUs, ask)
  }
  scene.after(retryUs, ask)
}

/** A machine that is down at the end stays down, and finds the old disk at its next start. */
function rollBackDisk({ simulator, tally, random }: Scene, machine: Machine): Undo {
  const copiedUs = simulator.nowUs
  const restore = machine.copyDisk()
  return () => {
    if (machine.isDestroyed) return
    const { isUp } = machine
    restore()
    simulator.sharedVolumes.watcher?.onRolledBack(machine.id, copiedUs)
    simulator.diskLosses.note(simulator.nowUs, copiedUs)
    tally.effect++
    if (isUp) restart(simulator, machine, random)
  }
}

function skipTime({ simulator, tally }: Scene, us: number): Undo {
  simulator.skip(us)
  if (us > 0) tally.effect++
  return () => {}
}

/** Starts the machine's agent if it is down. It dials three machines at random. */
export function restart(simulator: Simulator, machine: Machine, random: Random): void {
  if (machine.isUp || machine.isDestroyed) return
  machine.start(random.sample([...simulator.machines], 3))
}

/**
 * A real agent tries each join address until it has answered, also while it is linked to others
 * (node/cluster/network/join/join.ts). A simulated one dials them only at its start.
 */
export function retryJoin(simulator: Simulator, machine: Machine): void {
  if (!machine.isUp || machine.isLazy || !machine.node.joins) return
  const view = machine.core.view()
  const seeds = simulator.up().filter((other) => other !== machine)
  for (const seed of seeds.slice(0, 3))
    if (view.node(seed.id)?.body === undefined) simulator.links.dialler.join(machine, seed)
}

/**
 * If all old nodes were destroyed before a new one reached them, the new nodes know nobody that they could forget.
 * The operator follows their advice, and restarts one agent without `--join`.
 */
export function restartWithoutJoin(simulator: Simulator, random: Random): void {
  const remaining = simulator.up()
  const isStranded = (machine: Machine): boolean => {
    if (!machine.node.joins) return false
    const view = machine.core.view()
    return view.nodeBriefs().every(({ id }) => {
      const node = view.nodeBody(id)
      return node === undefined || node.isJoining === true
    })
  }
  const [first] = remaining
  if (first === undefined || !remaining.every(isStranded)) return
  first.killAgent()
  first.removeJoinFlag()
  restart(simulator, first, random)
}

function mark({ simulator }: Scene, machines: readonly Machine[], condition: Condition): void {
  for (const machine of machines)
    if (machine.isUp) simulator.metrics.mark(machine.index, condition, simulator.nowUs)
}

/** Stops what others send to the targets (`stopsIn`), what the targets send to others (`stopsOut`), or both. */
function cut(scene: Scene, stopsIn: boolean, stopsOut: boolean, condition: Condition): Undo {
  const { simulator, targets, others, tally } = scene
  const { network, links, metrics } = simulator
  const inside = new Set(targets.map((machine) => machine.index))
  const outside = new Set(
    others.map((machine) => machine.index).filter((index) => !inside.has(index)),
  )
  const barriers: Barrier[] = []
  if (stopsIn) barriers.push(new Barrier(outside, inside))
  if (stopsOut) barriers.push(new Barrier(inside, outside))
  for (const barrier of barriers) network.raise(barrier)
  links.silenceBroken(targets)
  mark(scene, targets, condition)
  return () => {
    for (const barrier of barriers.splice(0)) {
      network.lower(barrier)
      tally.effect += barrier.blocked
    }
    metrics.deaths.healedUs = simulator.nowUs
    mark(scene, targets, 'up')
  }
}

function flap(scene: Scene, down: Range, up: Range): Undo {
  let isOver = false
  let heal: Undo = () => {}
  const fall = () => {
    if (isOver) return
    heal = cut(scene, true, true, 'cut off')
    scene.after(even(scene.random, down), () => {
      heal()
      scene.after(even(scene.random, up), fall)
    })
  }
  fall()
  return () => {
    isOver = true
    heal()
  }
}

function losePackets(scene: Scene, machine: Machine, ppm: number): Undo {
  const { network } = scene.simulator
  const before = network.counts.lostByFault
  network.setLoss(machine.index, ppm)
  mark(scene, [machine], 'lossy')
  return () => {
    network.setLoss(machine.index, undefined)
    scene.tally.effect += network.counts.lostByFault - before
    mark(scene, [machine], 'up')
  }
}

/** Delays all messages of the machine. A real agent notices by itself that its event loop is late; this one is told. */
function slowDown(scene: Scene, machine: Machine, delay: Range): Undo {
  const { network } = scene.simulator
  const before = network.counts.lagged
  let isOver = false
  network.setLag(machine.index, delay)
  mark(scene, [machine], 'slow')
  const notice = () => {
    if (isOver) return
    const delayMs = Math.floor(even(scene.random, delay) / 1000)
    machine.receive({ type: 'loop-delayed', delayMs })
    scene.after(noticeUs, notice)
  }
  notice()
  return () => {
    isOver = true
    network.setLag(machine.index, undefined)
    scene.tally.effect += network.counts.lagged - before
    mark(scene, [machine], 'up')
  }
}

function fillDisk(scene: Scene, machine: Machine): Undo {
  machine.disk.isFull = true
  mark(scene, [machine], 'disk full')
  const before = machine.disk.counts.failed
  return () => {
    machine.disk.isFull = false
    scene.tally.effect += machine.disk.counts.failed - before
    mark(scene, [machine], 'up')
  }
}

/** Sets the machine's wall clock. A real agent finds that out by itself within seconds; this one is told. */
function jumpClock(scene: Scene, machine: Machine, by: string): Undo {
  const isBack = by.startsWith('-')
  const us = durationUs(isBack ? by.slice(1) : by)
  if (machine.isUp) scene.tally.effect++
  machine.jumpClock(isBack ? -us : us)
  mark(scene, [machine], 'clock off')
  return () => {}
}

/** Simulated links have no addresses, so only the tasks notice it. */
function changeAddress({ tally }: Scene, machine: Machine): Undo {
  if (!machine.isUp) return () => {}
  const conditions = [{ code: 'address-gone', message: 'it uses the former address of its node' }]
  for (const { body } of machine.core.view().allocations({ member: machine.id })) {
    if (Object.keys(body.ports).length === 0) continue
    for (const { name: task, state, restarts } of body.tasks) {
      if (state !== 'running') continue
      tally.effect++
      machine.receive({ type: 'task-examined', allocation: body.id, task, restarts, conditions })
    }
  }
  return () => {}
}

function evict({ tally }: Scene, machine: Machine): Undo {
  if (!machine.isUp) return () => {}
  const reason = { code: 'disk-evicted', message: 'evicted for using up the disk' } as const
  machine.runtime.evictedUs = machine.nowUs
  for (const { body } of machine.core.view().allocations({ member: machine.id })) {
    if (body.state === 'running') tally.effect++
    machine.receive({ type: 'eviction-requested', allocation: body.id, reason })
  }
  return () => {}
}

function drain(scene: Scene, machine: Machine): Undo {
  askToDrain(scene.simulator, machine, true, () => scene.tally.effect++)
  mark(scene, [machine], 'drained')
  return () => {
    endDrain(scene.simulator, machine)
    mark(scene, [machine], 'up')
  }
}

/** Asks the machine's agent to begin or end its drain. If it is down, another agent is asked. */
function askToDrain(
  simulator: Simulator,
  machine: Machine,
  draining: boolean,
  onDone: () => void,
): void {
  const command = { type: 'drain-node', member: machine.id, draining, copies: null } as const
  const asked = machine.isUp ? machine : simulator.machines.find((other) => other.isUp)
  asked?.request(command, (reply) => {
    if (reply.ok) onDone()
  })
}

/** Asks until an agent confirms it, as a person would. The first agent may die before it answers. */
function endDrain(simulator: Simulator, machine: Machine): void {
  let isDone = false
  askToDrain(simulator, machine, false, () => {
    isDone = true
  })
  simulator.schedule(retryUs, 'fault', { destination: -1, source: -1 }, () => {
    if (!isDone) endDrain(simulator, machine)
  })
}

function addMembers(
  { simulator, tally, random }: Scene,
  count: number,
  skewUs: number,
  isBesideSeed: boolean,
): Undo {
  const known = simulator.up()
  if (known.length === 0) return () => {}
  for (let i = 0; i < count; i++) {
    const machine = simulator.addMachine(undefined, { joins: true })
    if (skewUs > 0) machine.clock.jump(random.below(2 * skewUs + 1) - skewUs)
    // A new agent is told of several members to join, since one may die before it answers.
    const seeds = random.sample([...known], 3)
    if (isBesideSeed && seeds[0]) simulator.network.placeBeside(machine.index, seeds[0].index)
    machine.start(seeds)
    tally.effect++
  }
  return () => {}
}

function flood(scene: Scene, machine: Machine, perSecond: number): Undo {
  mark(scene, [machine], 'flooded')
  const stop = floodMachine(scene, machine, perSecond)
  return () => {
    scene.tally.effect += stop()
    mark(scene, [machine], 'up')
  }
}

function failStarts(scene: Scene, machine: Machine, ppm: number, isOutage: boolean): Undo {
  const { runtime } = machine
  const refusal = { ppm, isOutage }
  runtime.refusals.push(refusal)
  const before = runtime.counts.refused
  return () => {
    runtime.refusals.splice(runtime.refusals.indexOf(refusal), 1)
    scene.tally.effect += runtime.counts.refused - before
  }
}
