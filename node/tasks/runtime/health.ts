/**
 * Runs the checks of this node's tasks, and tells when the state of one changes: at its first result, from passing
 * to failing, and back. What follows from that is up to the core. While the checks for its start-up have not passed,
 * the others of a task do not run.
 *
 * A check fails after `failures` bad results in a row, and passes after one good result. While a task comes up, bad
 * results do not count: until the first good one, for `grace` at most. During that time the check runs more often,
 * as a roll-out waits for it. After that it runs at its interval, which begins at a random moment, so that the
 * checks of a thousand tasks that were started together do not run together.
 *
 * People want to know what a failing check answers. That goes into a record of which every member has a copy, so
 * another answer is told only after a while, and each time after twice as long.
 */

import PQueue from 'p-queue'
import type { AllocationId } from '../../../protocol/base/id.ts'
import type { CheckSpec } from '../../../protocol/records/job/check.ts'
import { durationMs } from '../../../protocol/records/job/duration.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import type { MeshAddresses } from '../../../protocol/records/mesh.ts'
import { backoffMs } from '../../base/backoff.ts'
import { timerMaxMs } from '../../base/timer.ts'
import { within } from '../../base/within.ts'
import type { MachineAddresses } from '../../cluster/machine/addresses.ts'
import { type CheckResult, type CheckTarget, type Exec, runCheck } from './check.ts'
import { firstLineOf } from './http-check.ts'
import { type Runtime, type TaskRef, taskKey } from './runtime.ts'
import { hiddenNamesOf, hideSecrets } from './secret-variables.ts'

export interface CheckChange extends TaskRef {
  /** Index among the task's checks. */
  readonly check: number
  /** null while the check has not passed yet and its failures do not count. */
  readonly passing: boolean | null
  /** What it answered, if it does not pass. */
  readonly output: string
}

type Machine = Pick<MachineAddresses, 'bind' | 'refresh'>

export interface CheckMonitorOptions {
  readonly exec: Exec
  /** Checks of containers need it. */
  readonly engine?: CheckTarget['engine']
  /** The variables that a running task was started with. */
  readonly environment: Runtime['environment']
  readonly onChange: (change: CheckChange) => void
  /** Is awaited before a check is reported as failing, so that a cause outside of the task is reported first. */
  readonly beforeFailure?: (ref: TaskRef) => Promise<void>
  /** Where the ports of tasks are reached. @default the loopback */
  readonly machine?: Machine
  /** Checks that run at the same time, not counting slow ones. @default 32 */
  readonly concurrency?: number
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number
}

export interface CheckState {
  /** Undefined until the first result that counts. */
  readonly passing: boolean | undefined
  /** Bad results in a row that count. */
  readonly failures: number
}

export const initialState: CheckState = { passing: undefined, failures: 0 }

/** The state of a check after one more result. */
export function nextState(
  before: CheckState,
  passing: boolean,
  { failuresMax, isInGrace }: { readonly failuresMax: number; readonly isInGrace: boolean },
): CheckState {
  if (passing) return { passing: true, failures: 0 }
  if (before.passing === undefined && isInGrace) return before
  const failures = before.failures + 1
  return { passing: failures >= failuresMax ? false : before.passing, failures }
}

/** A check that takes longer gives up its place, so that tasks that hang do not delay the checks of others. */
const slowMs = 1000
/** Slow checks count too. Each has a socket or a process. */
const runsMax = 512
const firstDelayMs = 50
/** Most tasks are up by then, and nobody has to hear how their checks failed before. */
const patienceMs = 3000
/** Operators follow an outage by the text of its alert, so that text must stay current. */
const alertPatienceMaxMs = 60_000

/** The pause after a failing check's next report. Each report writes a replicated record. */
export function longerPatienceMs(spec: Pick<CheckSpec, 'for'>, beforeMs: number): number {
  return Math.min(beforeMs * 2, spec.for === 'alert' ? alertPatienceMaxMs : Infinity)
}

interface Watched {
  readonly ref: TaskRef
  readonly index: number
  readonly spec: CheckSpec
  readonly port: number
  /** The mesh address at which the port is, or else the one to which its job binds it. */
  readonly host: string | undefined
  readonly isContainer: boolean
  readonly secretVariables: readonly string[]
  /** It has passed under an earlier agent, so its delay and grace are over. */
  readonly hasPassedBefore: boolean
  startedAtMs: number
  state: CheckState
  /** The last answer that was told, and for how long another one is not. */
  told: string
  patienceMs: number
  patientSinceMs: number
  /** Since the start, and again since the first result that counts. */
  runs: number
  timer: NodeJS.Timeout | undefined
  isWatched: boolean
}

export class CheckMonitor {
  readonly #options: CheckMonitorOptions
  readonly #queue = new PQueue({ concurrency: runsMax })
  readonly #places: PQueue
  readonly #random: () => number
  readonly #watched = new Map<string, Watched[]>()

  constructor(options: CheckMonitorOptions) {
    this.#options = options
    this.#places = new PQueue({ concurrency: options.concurrency ?? 32 })
    this.#random = options.random ?? Math.random
  }

  /** A task that is watched already was restarted, so its checks begin anew. `isUp`: its start-up is over. */
  watch(
    allocation: AllocationId,
    task: TaskSpec,
    ports: { readonly [name: string]: number },
    isUp = false,
    mesh?: MeshAddresses,
    passedBefore: readonly number[] = [],
  ): void {
    this.unwatch(allocation, task.name)
    const secretVariables = hiddenNamesOf(task)
    const now = performance.now()
    const checks = task.checks.map(
      (spec, index): Watched => ({
        ref: { allocation, task: task.name },
        index,
        spec,
        port: ports[spec.port ?? ''] ?? 0,
        host: mesh
          ? meshHostOf(task, spec, mesh)
          : task.ports.find(({ name }) => name === spec.port)?.bind,
        isContainer: task.docker !== undefined,
        secretVariables,
        hasPassedBefore: passedBefore.includes(index),
        startedAtMs: now,
        state: isUp && spec.for === 'startup' ? passed : initialState,
        told: '',
        patienceMs,
        patientSinceMs: now,
        runs: 0,
        timer: undefined,
        isWatched: true,
      }),
    )
    if (checks.length > 0) this.#watched.set(taskKey({ allocation, task: task.name }), checks)
    const startup = checks.filter(isStartup)
    if (startup.every(isOver)) this.#begin(checks)
    else for (const check of startup) this.#schedule(check)
  }

  /** The task is up. From now on all other checks run. */
  #begin(checks: readonly Watched[]): void {
    for (const check of checks) {
      if (isStartup(check)) continue
      check.startedAtMs = performance.now()
      check.patientSinceMs = check.startedAtMs
      this.#schedule(check)
    }
  }

  unwatch(allocation: AllocationId, task: string): void {
    const key = taskKey({ allocation, task })
    for (const check of this.#watched.get(key) ?? []) {
      check.isWatched = false
      clearTimeout(check.timer)
    }
    this.#watched.delete(key)
  }

  close(): void {
    for (const [first] of [...this.#watched.values()])
      if (first) this.unwatch(first.ref.allocation, first.ref.task)
  }

  #schedule(check: Watched): void {
    if (!check.isWatched) return
    const enqueue = () => this.#queue.add(() => this.#runInTurn(check))
    check.timer = setTimeout(enqueue, this.#delayMs(check)).unref()
  }

  #delayMs(check: Watched): number {
    const intervalMs = Math.min(timerMaxMs, durationMs(check.spec.interval))
    const isUp = check.state.passing !== undefined || !isInGrace(check)
    const earlyDelayMs = backoffMs({ firstMs: firstDelayMs, maxMs: intervalMs }, check.runs + 1)
    const delayMs = isUp ? intervalMs : earlyDelayMs
    // The first full interval ends at any moment within it. Later ones are up to 10 % shorter.
    const spread = isUp && check.runs === 0 ? 1 : 0.1
    const heldMs = check.startedAtMs + durationMs(check.spec.delay ?? '0s') - performance.now()
    if (heldMs > 0 && !check.hasPassedBefore) return Math.min(timerMaxMs, Math.ceil(heldMs))
    return Math.round(delayMs * (1 - spread * this.#random()))
  }

  async #runInTurn(check: Watched): Promise<void> {
    let run: Promise<void> | undefined
    await this.#places.add(() => {
      run = this.#run(check)
      return within(run, slowMs, () => undefined)
    })
    await run
  }

  async #run(check: Watched): Promise<void> {
    if (!check.isWatched) return
    const host = this.#hostOf(check)
    const { ref, port, isContainer, state } = check
    const isUnproven = isContainer && !state.passing
    const target = { ref, host, port, isUnproven, engine: this.#options.engine }
    const result = await runCheck(check.spec, target, this.#options.exec)
    if (!check.isWatched) return
    check.runs++
    // The address may have changed a moment ago, and that is no failure of the task.
    if (check.state.passing && result?.passing === false) this.#options.machine?.refresh()
    if (result !== undefined && host === this.#hostOf(check)) await this.#count(check, result)
    if (!isOver(check)) return this.#schedule(check)
    const all = this.#watched.get(taskKey(check.ref)) ?? []
    if (check.isWatched && all.filter(isStartup).every(isOver)) this.#begin(all)
  }

  #hostOf({ spec, host }: Watched): string {
    if (host !== undefined) return host
    return spec.loopback || this.#options.machine === undefined
      ? '127.0.0.1'
      : this.#options.machine.bind
  }

  async #count(check: Watched, result: CheckResult): Promise<void> {
    const before = check.state
    const limits = { failuresMax: check.spec.failures, isInGrace: isInGrace(check) }
    check.state = nextState(before, result.passing, limits)
    const isTurn = check.state.passing !== before.passing
    // The early runs are over, and the full intervals begin.
    if (isTurn && before.passing === undefined) check.runs = 0
    const { passing = null } = check.state
    if (passing) {
      if (isTurn) this.#tell(check, passing, '')
    } else if (isTurn || isPatienceOver(check)) {
      if (isTurn) await this.#options.beforeFailure?.(check.ref)
      const output = await this.shown(check, result)
      if (check.isWatched && (isTurn || output !== check.told)) this.#tell(check, passing, output)
    }
  }

  #tell(check: Watched, passing: boolean | null, output: string): void {
    check.told = output
    check.patienceMs = passing ? patienceMs : longerPatienceMs(check.spec, check.patienceMs)
    check.patientSinceMs = performance.now()
    this.#options.onChange({ ...check.ref, check: check.index, passing, output })
  }

  /** Without the values of the task's secrets nobody knows what to hide, so nothing is shown. */
  async shown(
    { ref, secretVariables }: Pick<Watched, 'ref' | 'secretVariables'>,
    result: CheckResult,
  ): Promise<string> {
    const env =
      secretVariables.length === 0 ? {} : await this.#options.environment(ref).catch(() => ({}))
    const isKnown = secretVariables.every((variable) => Object.hasOwn(env, variable))
    return isKnown ? describe(result, (text) => hideSecrets(text, { env, secretVariables })) : ''
  }
}

const passed: CheckState = { passing: true, failures: 0 }

/** A process is checked at its own address, which works also while somebody has flushed the firewall. */
function meshHostOf(task: TaskSpec, check: CheckSpec, mesh: MeshAddresses): string | undefined {
  if (mesh.address === undefined) return check.loopback ? undefined : mesh.host
  return task.process === undefined ? mesh.host : mesh.address
}

function isStartup({ spec }: Watched): boolean {
  return spec.for === 'startup'
}

/** A check for the start-up does not run again once it has passed. */
function isOver(check: Watched): boolean {
  return isStartup(check) && check.state.passing === true
}

function isPatienceOver({ patientSinceMs, patienceMs }: Watched): boolean {
  return performance.now() - patientSinceMs >= patienceMs
}

/** As many characters as fit on two lines of a terminal. */
const shownMax = 200

/** Secrets are hidden first, since one that is cut would not be found. */
function describe({ output, body = '' }: CheckResult, hide: (text: string) => string): string {
  const first = firstLineOf(hide(body))
  // Many pages begin with the status, too.
  const text = first.startsWith(output) ? first : `${hide(output)} ${first}`
  const line = text.replace(/[\s\p{Cc}]+/gu, ' ').trim()
  return line.slice(0, shownMax).toWellFormed()
}

function isInGrace(check: Watched): boolean {
  return (
    !check.hasPassedBefore && performance.now() - check.startedAtMs < durationMs(check.spec.grace)
  )
}
