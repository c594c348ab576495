/** The log files of modelled tasks. A test writes the lines, and the API reads them as it would from a runtime. */
import { EventEmitter, once } from 'node:events'
import {
  type LogLine,
  type LogOptions,
  RuntimeFailure,
  type TaskRef,
  taskKey,
} from '../../../node/tasks/runtime/runtime.ts'

export class TaskOutput {
  readonly #lines = new Map<string, LogLine[]>()
  readonly #written = new EventEmitter().setMaxListeners(0)
  readonly #now: () => number
  #lastTime = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /** Each line is at least a millisecond later than the one before. */
  write(ref: TaskRef, text: string): void {
    const key = taskKey(ref)
    const time = Math.max(this.#now(), this.#lastTime + 1)
    this.#lastTime = time
    const line = { time, stream: 'stdout', position: String(time), text } as const
    this.#lines.set(key, [...(this.#lines.get(key) ?? []), line])
    this.#written.emit(key)
  }

  /** How many readers wait for the task's next line. */
  followers(ref: TaskRef): number {
    return this.#written.listenerCount(taskKey(ref))
  }

  async *read(ref: TaskRef, options: LogOptions): AsyncGenerator<readonly LogLine[]> {
    const key = taskKey(ref)
    const lines = () => this.#lines.get(key) ?? []
    if (lines().length === 0 && (!options.follow || options.isOver()))
      throw new RuntimeFailure('task-missing', `nothing is kept of ${key}`, true)
    const { tail = Infinity, since = 0 } = options
    const early = lines().filter(({ time }) => time < since).length
    let sent = Math.max(early, lines().length - tail)
    while (true) {
      const unsent = lines().slice(sent)
      sent += unsent.length
      yield unsent
      if (sent < lines().length) continue
      if (!options.follow || options.signal.aborted || options.isOver()) return
      const next = once(this.#written, key, { signal: options.signal })
      if (!(await next.then(Boolean, () => false))) return
    }
  }
}
