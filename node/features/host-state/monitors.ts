/** Listens to the kernel's events, so that an idle node runs no program to find a change. */
import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { spawnDetached } from '../../tasks/runtime/clean-start.ts'
import type { Topic } from './item.ts'

interface Monitor {
  readonly command: readonly string[]
  topicOf(line: string): Topic | undefined
}

const monitors: readonly Monitor[] = [
  {
    command: ['nft', 'monitor'],
    topicOf(line) {
      const [, table] = /^[a-z ]+? ((?:ip|inet) \S+)/.exec(line) ?? []
      if (table !== undefined) return `table ${table}`
      // This marks lost events.
      return line.startsWith('# ERROR') ? 'all' : undefined
    },
  },
  {
    command: ['ip', '-4', '-oneline', 'monitor', 'all-nsid', 'link', 'address', 'route'],
    topicOf(line) {
      const [, id] = /^\[nsid (\d+)\]/.exec(line) ?? []
      return id === undefined ? 'network' : `namespace ${Number(id)}`
    },
  },
]

/** The program ends when its input does, so it never outlives this process. */
const supervised = 'exec 3<&0; (read _ <&3; kill 0) >/dev/null & exec "$@"'
const notFoundCode = 127
/** Somebody may install a missing program. */
const notFoundMs = 60_000

export class Monitors {
  readonly #onTopic: (topic: Topic) => void
  readonly #children = new Map<Monitor, { readonly child: ChildProcess; readonly at: number }>()
  #hasStarted = false

  constructor(onTopic: (topic: Topic) => void) {
    this.#onTopic = onTopic
  }

  /** Starts those that do not run. Returns whether events may have been missed since the last call. */
  ensure(): boolean {
    const hadStarted = this.#hasStarted
    const isFirst = this.#children.size === 0
    const ended = monitors.filter((monitor) => this.#isDue(monitor))
    for (const monitor of ended) this.#start(monitor)
    this.#hasStarted = ended.length > 0
    return !isFirst && (hadStarted || this.#hasStarted)
  }

  stop(): void {
    for (const { child } of this.#children.values()) child.stdin!.destroy()
    this.#children.clear()
  }

  #isDue(monitor: Monitor): boolean {
    const { child, at = 0 } = this.#children.get(monitor) ?? {}
    if (child?.exitCode === notFoundCode) return performance.now() - at > notFoundMs
    return child?.pid === undefined || child.exitCode !== null || child.signalCode !== null
  }

  #start(monitor: Monitor): void {
    const child = spawnDetached(['/bin/sh', '-c', supervised, 'starling', ...monitor.command], {
      env: { PATH: process.env.PATH },
      stdio: ['pipe', 'pipe', 'ignore'],
    })
    this.#children.set(monitor, { child, at: performance.now() })
    child.on('error', () => undefined).unref()
    if (child.pid === undefined) return
    for (const pipe of [child.stdin, child.stdout]) (pipe as Socket).unref()
    createInterface({ input: child.stdout! }).on('line', (line) => {
      const topic = monitor.topicOf(line)
      if (topic !== undefined) this.#onTopic(topic)
    })
  }
}
