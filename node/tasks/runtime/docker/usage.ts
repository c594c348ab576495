/**
 * What a container uses. The control group of a container on this machine is read directly, which takes a fifth of a
 * millisecond. Only for the others the engine is asked.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type Docker from 'dockerode'
import { Cgroup } from '../cgroup.ts'
import { CpuMeter } from '../cpu-meter.ts'
import { parseMounts } from '../limits/cgroups.ts'
import { bytesPerMib, RuntimeFailure, type TaskStats } from '../runtime.ts'
import { ask } from './engine/engine.ts'

export interface EngineUsage {
  readonly cpu_stats: { readonly cpu_usage: { readonly total_usage: number } }
  readonly memory_stats: {
    readonly usage?: number
    /** `total_inactive_file` of cgroup 1, `inactive_file` of cgroup 2. */
    readonly stats?: object
  }
}

type Usage = Omit<TaskStats, 'cpu'>

export class ContainerUsage {
  readonly #id: string
  readonly #cgroup: Cgroup
  readonly #meter: CpuMeter

  constructor({ Id, State }: Docker.ContainerInspectInfo) {
    this.#id = Id
    this.#cgroup = new Cgroup(groupsOf(State.Pid, Id))
    this.#meter = new CpuMeter(Date.now() - Date.parse(State.StartedAt))
  }

  async measure(docker: Docker): Promise<TaskStats> {
    const usage = this.#cgroup.usage() ?? (await this.#ask(docker))
    return {
      ...usage,
      cpu: this.#meter.read(usage.cpuSeconds),
      peakMemory: this.#cgroup.peakMemory(),
    }
  }

  async #ask(docker: Docker): Promise<Usage> {
    // Without `one-shot`, the engine takes a second sample one second later.
    const asked = docker.getContainer(this.#id).stats({ stream: false, 'one-shot': true })
    return readUsage(await ask('stats-failed', asked))
  }
}

/** The directories of the control groups that the container has for itself. */
export function groupsOf(pid: number, container: string): string[] {
  try {
    const mounts = parseMounts(readFileSync('/proc/self/mounts', 'latin1'))
    return groupsIn(readFileSync(`/proc/${pid}/cgroup`, 'latin1'), container, mounts)
  } catch {
    return []
  }
}

/** Reads /proc/PID/cgroup. In version 2 its line names no controllers. */
export function groupsIn(
  groups: string,
  container: string,
  mounts: ReturnType<typeof parseMounts>,
): string[] {
  return groups.split('\n').flatMap((line) => {
    const [, names = '', path = ''] = /^\d+:([^:]*):(.*)$/.exec(line) ?? []
    if (!path.includes(container)) return []
    const isIts = ({ version, controllers }: (typeof mounts)[number]) =>
      version === 2 ? names === '' : controllers.some((name) => names.split(',').includes(name))
    return mounts.filter(isIts).map((mount) => join(mount.path, path))
  })
}

/** Like `docker stats`, it does not count the part of the page cache that the kernel would give up at once. */
export function readUsage(answer: EngineUsage | null): Usage {
  const { cpu_stats: cpu, memory_stats: memory } = answer ?? {}
  const stats = (memory?.stats ?? {}) as { [name: string]: number }
  const cache = amount(stats.total_inactive_file ?? stats.inactive_file ?? 0)
  const bytes = Math.max(0, amount(memory?.usage ?? 0) - cache)
  return {
    cpuSeconds: amount(cpu?.cpu_usage?.total_usage) / 1e9,
    memory: Math.ceil(bytes / bytesPerMib),
  }
}

/** Anything else would become NaN, and spoil each sum that it goes into. */
function amount(value: unknown): number {
  if (typeof value === 'number' && Number.isFinite(value)) return value
  throw new RuntimeFailure(
    'stats-failed',
    'the engine does not report what the container uses',
    true,
  )
}
