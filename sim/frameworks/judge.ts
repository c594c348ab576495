/** Compares what frameworks were told with what the machines have really done. */
import type { JobId } from '../../protocol/base/id.ts'
import { isTerminal, type Status } from '../../protocol/frameworks/status.ts'
import type { Machine } from '../machine/machine.ts'
import type { Launched } from './scheduler.ts'

/** One start of a task on a machine. */
export interface Life {
  readonly beganUs: number
  endedUs?: number
  /** The last eviction on its machine before its end. */
  evictedUs?: number
}

export interface Truth {
  readonly lives: readonly Life[]
  /** Its own machine or agent has died, stood still or was cut off since the launch. */
  readonly wasTroubled: boolean
  /** The cluster was cut, or two agents were away at once. So a holder may have lacked both copies of a write. */
  readonly wasSplit: boolean
}

export class Truths {
  readonly #lives = new Map<JobId, Life[]>()
  readonly #lifeOf = new Map<Machine, number>()
  readonly #troubledUs = new Map<string, number>()
  #splitUs = -1

  noteSplit(nowUs: number): void {
    this.#splitUs = nowUs
  }

  /** A restart since the last look counts too, however short it was. */
  isAway(machine: Machine): boolean {
    const hasRestarted = (this.#lifeOf.get(machine) ?? machine.life) !== machine.life
    return !machine.isUp || machine.isFrozen || hasRestarted
  }

  /** `isReached` says whether the machine is connected to the holders of all streams. */
  look(machine: Machine, isReached: boolean): void {
    if (!this.#lifeOf.has(machine)) this.#watch(machine)
    if (this.isAway(machine) || !isReached) this.#troubledUs.set(machine.id, machine.nowUs)
    this.#lifeOf.set(machine, machine.life)
  }

  of({ task, atUs }: Launched): Truth {
    const wasTroubled = (this.#troubledUs.get(task.member) ?? -1) >= atUs
    return { lives: this.#lives.get(task.job) ?? [], wasTroubled, wasSplit: this.#splitUs >= atUs }
  }

  #watch(machine: Machine): void {
    const { onChange } = machine.runtime
    machine.runtime.onChange = (task, change) => {
      onChange?.(task, change)
      const lives = this.#lives.get(task.job) ?? []
      if (change === 1) this.#lives.set(task.job, [...lives, { beganUs: machine.nowUs }])
      else if (lives.length > 0) {
        lives.at(-1)!.endedUs = machine.nowUs
        lives.at(-1)!.evictedUs = machine.runtime.evictedUs
      }
    }
  }
}

export function endOf({ updates }: Pick<Launched, 'updates'>): Status | undefined {
  return updates.find(({ state }) => isTerminal(state))
}

/** Returns what is wrong with the updates of a task, once the cluster is at rest. */
export function* wrongsOf(launched: Launched, truth: Truth): Generator<string> {
  const { lives, wasTroubled, wasSplit } = truth
  const { updates, runsUs, isKillAsked } = launched
  const [end, life] = [endOf(launched), lives[0]]
  const ranItsTime = life?.endedUs !== undefined && life.endedUs - life.beganUs >= runsUs
  const has = (state: string) => updates.some((each) => each.state === state && each.uuid)
  const isAmbiguous = ({ uuid, state }: Status) =>
    uuid !== undefined && updates.some((each) => each.uuid === uuid && each.state !== state)
  if (!wasSplit) yield* disorderOf(updates)
  if (updates.some(isAmbiguous)) yield 'one uuid has two states'
  if (lives.length > 1) yield `it was started ${lives.length} times`
  if (has('TASK_RUNNING') && !life) yield 'TASK_RUNNING is invented'
  if (end === undefined) {
    const mayBeUnknown = wasTroubled || (!launched.isAccepted && !life)
    if (!mayBeUnknown || !isUnheardOf(launched)) yield 'it never got an end'
    return
  }
  if (life && life.endedUs === undefined) yield `it runs on after ${end.state}`
  if (end.state === 'TASK_FINISHED' && !ranItsTime) yield 'TASK_FINISHED is invented'
  const wasEvicted = (life?.evictedUs ?? -1) >= launched.atUs
  if (wasEvicted && end.reason === 'REASON_CONTAINER_LIMITATION_DISK') return
  // Otherwise a simulated task fails only at its start.
  if (end.state === 'TASK_FAILED' && ranItsTime) yield 'TASK_FAILED is invented'
  if (end.state === 'TASK_DROPPED' && life) yield 'it was started in spite of TASK_DROPPED'
  if (wasTroubled || !life || end.reason === 'REASON_CONTAINER_LAUNCH_FAILED') return
  // An ACCEPT may have reached only the disks of agents that come back much later.
  if ((wasSplit || !launched.isAccepted) && end.uuid === undefined && end.state === 'TASK_GONE')
    return
  const allowed = isKillAsked ? ['TASK_KILLED', 'TASK_FINISHED'] : ['TASK_FINISHED']
  if (!allowed.includes(end.state))
    yield `it has ended as ${end.state} on a machine that was healthy`
  for (const state of ['TASK_STARTING', 'TASK_RUNNING', end.state])
    if (!has(state)) yield `${state} is lost`
}

/** Mesos gives no end to a task whose agent may come back, or of which it knows nothing. */
export function isUnheardOf({ updates }: Pick<Launched, 'updates'>): boolean {
  return ['TASK_UNREACHABLE', 'TASK_UNKNOWN'].includes(updates.at(-1)?.state ?? '')
}

/** An update may come twice in a row, but none comes after a later one. */
export function* disorderOf(updates: readonly Status[]): Generator<string> {
  const told = updates.filter(({ uuid }) => uuid !== undefined)
  for (const [i, { uuid, state }] of told.entries()) {
    const before = told[i - 1]
    if (before === undefined || before.uuid === uuid) continue
    const isOld = told.findIndex((each) => each.uuid === uuid) < i
    if (isOld || isTerminal(before.state)) yield `${state} came after ${before.state}`
  }
}
