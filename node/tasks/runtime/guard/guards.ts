/**
 * The leases of the strict slots on this node, and the guards of their tasks. A lease is a file with the time until
 * which the tasks of an allocation may run. The agent writes it, and the guards read it (script.ts).
 */

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdir, open, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { defaultConfig } from '../../../../protocol/base/config.ts'
import type { AllocationId } from '../../../../protocol/base/id.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Logger } from '../../../base/logger.ts'
import { spawnDetached } from '../clean-start.ts'
import { defaultPath } from '../command.ts'
import { RuntimeFailure, type TaskRef } from '../runtime.ts'
import { guardScript } from './script.ts'

/** How the processes of a task are found, and nobody else's. */
export type GuardedTask =
  | {
      /** Part of the path of their control group. */
      readonly group: string
      /** How the engine is reached that can end them, as options of an HTTP request. */
      readonly engine?: { readonly [option: string]: string | number }
    }
  | {
      /** A variable that only they have in their environment. */
      readonly variable: string
      /** The pid of the process that leads their session. */
      readonly session: number
    }

/** Starts the guard of a task. To be called before the task begins. Rejects if its lease has ended. */
export type Guard = (task: GuardedTask) => Promise<void>

export interface GuardsOptions {
  readonly dataDir: string
  /** The driver's clock, which stands still while the machine is suspended. */
  readonly now: () => number
  /** For how long a task may run after the others have last agreed. */
  readonly guardMs: number
  /** In seconds since the machine was started, also while it was suspended. */
  readonly uptime?: () => number
  /** The lease had ended so many seconds before it was extended, so the guard has killed the tasks. */
  readonly onLapsed?: (allocation: AllocationId, seconds: number) => void
}

/** The file has the same length at all times, so that it can be written on a full disk. */
const timeLength = 12
const suspendedMs = 1000

export class Guards {
  readonly #options: GuardsOptions
  readonly #directory: string
  readonly #until = new Map<AllocationId, number>()
  /** The uptime is ahead of the driver's clock by this much. It grows when the machine is suspended. */
  #aheadMs: number
  #resumedAt = Number.NEGATIVE_INFINITY

  constructor(options: GuardsOptions) {
    this.#options = options
    this.#directory = join(resolve(options.dataDir), 'leases')
    this.#aheadMs = this.#measure()
  }

  /** Tasks of the allocation may run until then, by the driver's clock. */
  async extend(allocation: AllocationId, until: number): Promise<void> {
    if (!this.#isOfNow(until) || until <= (this.#until.get(allocation) ?? 0)) return
    this.#until.set(allocation, until)
    const seconds = Math.floor((until + this.#aheadMs) / 1000)
    const file = await open(join(this.#directory, allocation, 'until'), 'r+').catch(ignoreMissing)
    if (file === undefined) return
    try {
      const before = Number.parseInt(await file.readFile('latin1'), 10)
      await file.write(`${String(Math.max(0, seconds)).padStart(timeLength)}\n`, 0)
      const lapsed = Math.floor((this.#options.now() + this.#aheadMs) / 1000) - before
      if (lapsed >= 0 && seconds > before) this.#options.onLapsed?.(allocation, lapsed)
    } finally {
      await file.close()
    }
  }

  /** Returns what guards the task, given that its slot has a lease until then. */
  guardFor({ allocation, task: name }: TaskRef, until: number): Guard {
    return async (task) => {
      await this.begin(allocation, until)
      await startGuard(task, join(this.#directory, allocation), name)
    }
  }

  /** Writes the lease of an allocation, of which a task is about to begin. Rejects if it has ended. */
  async begin(allocation: AllocationId, until: number): Promise<void> {
    const directory = join(this.#directory, allocation)
    await mkdir(directory, { recursive: true, mode: 0o700 })
    await (await open(join(directory, 'until'), 'a', 0o600)).close()
    const latest = Math.max(until, this.#until.get(allocation) ?? 0)
    this.#until.delete(allocation)
    await this.extend(allocation, latest)
    if (this.#options.now() >= (this.#until.get(allocation) ?? 0))
      throw new RuntimeFailure(
        'lease-over',
        'the lease of the instance expired before it started',
        true,
      )
  }

  async remove(allocation: AllocationId): Promise<void> {
    this.#until.delete(allocation)
    await rm(join(this.#directory, allocation), { recursive: true, force: true })
  }

  /** What others agreed to before the machine was suspended may be long over. */
  #isOfNow(until: number): boolean {
    const aheadMs = this.#measure()
    if (aheadMs > this.#aheadMs + suspendedMs) this.#resumedAt = this.#options.now()
    this.#aheadMs = aheadMs
    return until - this.#options.guardMs >= this.#resumedAt
  }

  #measure(): number {
    const { uptime = readUptime, now } = this.#options
    return Math.round(uptime() * 1000) - now()
  }
}

export function createGuards(dataDir: string, clock: Pick<Clock, 'now'>, logger?: Logger): Guards {
  return new Guards({
    dataDir,
    now: () => clock.now(),
    guardMs: 2 * defaultConfig.leaseMs,
    onLapsed: (allocation, seconds) =>
      logger?.warn(
        { allocation, expiredSecondsAgo: seconds },
        'the lease expired before the agent could renew it, so the watchdog killed the tasks',
      ),
  })
}

function readUptime(): number {
  return Number.parseFloat(readFileSync('/proc/uptime', 'latin1'))
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error
}

/** Resolves once the guard watches. It goes on without the agent. */
async function startGuard(task: GuardedTask, directory: string, name: string): Promise<void> {
  const by =
    'group' in task
      ? ['group', task.group, 'none']
      : ['session', task.variable, String(task.session)]
  const files = [join(directory, 'until'), join(directory, `${name}.guard`)]
  const engine = 'group' in task ? task.engine : undefined
  const ending = engine === undefined ? [] : [process.execPath, JSON.stringify(engine)]
  const words = [...by, ...files, ...ending]
  const command = ['/bin/sh', '-c', guardScript, 'starling-guard', ...words]
  const guard = spawnDetached(command, {
    env: { PATH: process.env.PATH ?? defaultPath },
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  guard.unref()
  const isReady = await Promise.race([
    once(guard.stdout!, 'data').then(() => true),
    once(guard, 'exit').then(() => false),
  ])
  guard.stdout!.destroy()
  if (!isReady)
    throw new RuntimeFailure('guard-failed', 'the lease watchdog could not be started', true)
}
