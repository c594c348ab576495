/**
 * Checks what must hold whenever a task starts. S1: no node runs more than its capacity. S5: a strict slot never runs
 * twice at once; conversions.ts checks that against instances without a lease.
 */
import { amountOf, isKind, wholeGpu } from '../../protocol/records/job/device-amounts.ts'
import { dimensions } from '../../protocol/records/job/resources.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { CheckedHost, CheckedTask } from './checked.ts'

/** Watches all machines that are not watched yet. Call it again after machines were added. */
export function watchStarts(simulator: Simulator, violations: string[]): void {
  const { machines } = simulator
  const check = (machine: Machine, task: CheckedTask) => {
    const found = task.isGuarded ? excesses(machine, machines) : [...overloads(machine)]
    violations.push(...found.map((text) => `${text} (at ${simulator.nowUs} µs)`))
  }
  for (let i = machines.length - 1; i >= 0 && machines[i]!.onStart === undefined; i--)
    machines[i]!.onStart = check
}

/** Returns what runs on the machine and must not. */
export function excesses(machine: CheckedHost, machines: readonly CheckedHost[]): string[] {
  return [...overloads(machine), ...doubles(machine, machines)]
}

function* overloads({ name, runtime, capacity }: CheckedHost): Generator<string> {
  const used = runtime.used()
  for (const dimension of dimensions)
    if (used[dimension] > capacity[dimension])
      yield `S1: ${name} runs ${used[dimension]} of ${capacity[dimension]} ${dimension}`
  if (used.devices === undefined) return
  const split = Object.keys(used.devices).filter((key) => !isKind(key)).length
  if (used.gpu + split > capacity.gpu)
    yield `S1: ${name} runs ${used.gpu} whole and ${split} shared of ${capacity.gpu} GPUs`
  for (const [key, amount] of Object.entries(used.devices)) {
    const most = isKind(key) ? amountOf(capacity.devices, key) : wholeGpu
    if (amount > most) yield `S1: ${name} runs ${amount} of ${most} ${key}`
  }
}

function* doubles(machine: CheckedHost, machines: readonly CheckedHost[]): Generator<string> {
  for (const task of machine.runtime.running())
    if (task.isGuarded)
      for (const other of machines)
        if (other.runtime.running().some((each) => isRival(each, task)))
          yield `S5: instance ${task.slot} of ${task.job} runs on ${machine.name} and ${other.name}`
}

function isRival(a: CheckedTask, b: CheckedTask): boolean {
  return a.job === b.job && a.slot === b.slot && a.allocation !== b.allocation && a.isGuarded
}
