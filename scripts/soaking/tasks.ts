/** The tasks of a soak: what users ask for, and what really runs, in a container or not. */
import { readdirSync, readFileSync } from 'node:fs'
import type { CheckedTask } from '../../sim/checker/checked.ts'
import { image } from '../testbed/docker-engine.ts'

/** Three such tasks fill a node, so that admission has something to refuse when nodes are missing. */
export const taskResources = { cpu: 300, memory: 16 }
export const strictPrefix = 'strict-'

/** The argument tells the tasks of this soak from all other processes of the machine. */
const command = ['sleep', `${10_000_000 + process.pid}`]

export function taskSpec(isContainer: boolean, resources = taskResources) {
  // The first process of a container heeds no SIGTERM, so it is killed when its grace is over.
  const container = { docker: { image, command, network: 'none' }, stopGrace: '1s' }
  return { name: 'main', resources, ...(isContainer ? container : { process: { command } }) }
}

export interface RunningTask extends CheckedTask {
  readonly pid: number
  readonly node: string
}

export function runningTasks(): RunningTask[] {
  return readdirSync('/proc').flatMap((pid) => (/^\d+$/.test(pid) ? (taskOf(+pid) ?? []) : []))
}

function taskOf(pid: number): RunningTask | undefined {
  try {
    if (readFileSync(`/proc/${pid}/cmdline`, 'utf8') !== `${command.join('\0')}\0`) return undefined
    const environment = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0')
    const [job, slot, allocation, node] = ['JOB', 'SLOT', 'ALLOCATION', 'NODE'].map(
      (name) => environment.find((each) => each.startsWith(`STARLING_${name}=`))?.split('=')[1],
    )
    if (job === undefined || allocation === undefined || node === undefined) return undefined
    return {
      pid,
      node,
      job,
      slot: Number(slot),
      allocation,
      isGuarded: job.startsWith(strictPrefix),
    }
  } catch {
    // It has ended meanwhile.
    return undefined
  }
}
