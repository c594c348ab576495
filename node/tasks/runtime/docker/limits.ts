/**
 * Compares the cgroup of a container with the limits that it had when this agent started or adopted it. The engine
 * makes the repair, so that its own record and systemd's are right too. It is asked only after a change.
 */
import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type Docker from 'dockerode'
import { readText } from '../cgroup.ts'
import { ask } from './engine/engine.ts'
import { groupsOf } from './usage.ts'

export class ContainerLimits {
  readonly #id: string
  readonly #wanted: Docker.HostConfig
  /** The content of each file, by its path. It is empty if the engine runs on another machine. */
  readonly #expected = new Map<string, string>()

  constructor({ Id, State, HostConfig }: Docker.ContainerInspectInfo) {
    const { Memory, MemorySwap, CpuShares, CpuQuota, CpuPeriod, PidsLimit } = HostConfig
    this.#id = Id
    this.#wanted = { Memory, MemorySwap, CpuShares, CpuQuota, CpuPeriod, PidsLimit }
    // The first process may be in a subgroup, which has other limits.
    const groups = groupsOf(State.Pid, Id).filter((each) => basename(each).includes(Id))
    for (const group of groups) {
      const values = {
        'memory.max': Memory,
        'memory.limit_in_bytes': Memory,
        'cpu.shares': CpuShares,
        // Each container runtime has its own formula for it.
        'cpu.weight': read(join(group, 'cpu.weight')),
        'cpu.max': CpuQuota && `${CpuQuota} ${CpuPeriod}`,
        'cpu.cfs_quota_us': CpuQuota,
        'pids.max': PidsLimit,
      }
      for (const [name, value] of Object.entries(values))
        if (Number.parseInt(String(value), 10) > 0 && existsSync(join(group, name)))
          this.#expected.set(join(group, name), String(value))
    }
  }

  /** Restores the limits that differ, and returns their names. */
  async repair(docker: Docker): Promise<string[]> {
    const wrong = this.#differences()
    if (wrong.size === 0) return []
    await ask('limits-failed', docker.getContainer(this.#id).update({ ...this.#wanted }))
    // What still differs has been rounded by the runtime or the kernel.
    for (const [file, found] of this.#differences())
      if (found === wrong.get(file)) {
        this.#expected.set(file, found)
        wrong.delete(file)
      }
    return [...wrong.keys()].map((file) => basename(file))
  }

  #differences(): Map<string, string> {
    const differences = new Map<string, string>()
    for (const [file, value] of this.#expected) {
      const found = read(file)
      if (found !== undefined && found !== value) differences.set(file, found)
    }
    return differences
  }
}

function read(file: string): string | undefined {
  return readText(dirname(file), basename(file))?.trim()
}
