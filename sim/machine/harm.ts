/** Simulated tasks that take their machine down, as a driver's bug or a runaway program would. */
import type { StartTask } from '../../protocol/contract/effect.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'
import type { Machine } from './machine.ts'

/** The variable has two numbers: microseconds from the start to the power loss, and from that to the reboot. */
const variable = 'SIM_TAKES_MACHINE_DOWN'
/** Only a machine whose agent runs can lose its power here, so the task tries again after this time. */
const retryUs = 10_000

export interface Harm {
  readonly afterUs: number
  readonly forUs: number
}

export type HarmfulStart = Pick<StartTask, 'allocation' | 'job' | 'task'>

export interface HarmListener {
  /** The core has decided to start a harmful task. The start may still wait for the disk. */
  onAsked(machine: Machine, start: HarmfulStart): void
  /** `isLate`: the task has run for longer than it should, because no agent ran. */
  onOutage(machine: Machine, start: HarmfulStart, isLate: boolean): void
}

export function harmfulEnv({ afterUs, forUs }: Harm): { readonly [name: string]: string } {
  return { [variable]: `${afterUs} ${forUs}` }
}

export function harmOf({ env }: TaskSpec): Harm | undefined {
  const value = env[variable]
  if (typeof value !== 'string') return undefined
  const [afterUs, forUs] = value.split(' ').map(Number)
  return afterUs === undefined || forUs === undefined ? undefined : { afterUs, forUs }
}

interface Scene {
  readonly machine: Machine
  readonly start: HarmfulStart
  readonly listener: HarmListener | undefined
  isRunning(): boolean
  reboot(): void
}

/** To be called when the task begins to run. */
export function scheduleHarm({ afterUs, forUs }: Harm, scene: Scene): void {
  const { machine, start, listener } = scene
  const strike = (isLate: boolean): void => {
    if (!scene.isRunning()) return
    if (!machine.isUp) return machine.after(retryUs, () => strike(true))
    listener?.onOutage(machine, start, isLate)
    machine.powerOff()
    const { life } = machine
    machine.after(forUs, () => {
      if (machine.life === life && !machine.isDestroyed) scene.reboot()
    })
  }
  const strikeOnce = (): void => {
    if (machine.pendingHarms.delete(strikeOnce)) strike(false)
  }
  machine.pendingHarms.add(strikeOnce)
  machine.after(afterUs, strikeOnce)
}
