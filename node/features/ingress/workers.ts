/** Starts the processes of the ingress, starts them again if they end, and lets them take over from earlier ones. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import { Controller } from '../../base/controller/controller.ts'
import { AgentError, invalidSetting } from '../../base/errors.ts'
import { LogFile } from '../../base/log-file.ts'
import type { Logger } from '../../base/logger.ts'
import { within } from '../../base/within.ts'
import type { HostPort } from '../../cluster/network/wire/address.ts'
import { spawnDetached } from '../../tasks/runtime/clean-start.ts'
import { defaultPath, requireProgram } from '../../tasks/runtime/command.ts'
import { kill } from '../../tasks/runtime/process-identity.ts'
import type { Traffic } from '../autoscale/traffic/meters.ts'
import type { IngressSettings } from './settings.ts'
import { isWorker, stopWorkers, workersOf } from './worker/find.ts'
import {
  beatMs,
  type FromWorker,
  stopMs,
  succession,
  type ToWorker,
  type WorkerOptions,
} from './worker/messages.ts'

export interface WorkersInit {
  readonly settings: IngressSettings
  readonly data: string
  readonly logger: Logger
  /** It is told what each process counts. */
  readonly onTraffic: (proxy: string, traffic: Traffic) => void
}

const program = fileURLToPath(new URL('./worker/process.ts', import.meta.url))
/** Each takes some 70 MiB. */
const usualCountMax = 8
/** So many processes of earlier agents may stay for their open connections. */
const predecessorsMax = 24
const restartMs = 1000
const missedBeatsMax = 5
/** If it has never listened, something has to change on the machine first. */
const retryMs = 10_000
/** With the file before it, that is about 700,000 requests. */
const logFileBytes = 64 * 2 ** 20

export class Workers {
  /** Its keys are the numbers of the processes that have to be started. */
  readonly controller = new Controller({
    name: 'ingress-processes',
    keys: () => [],
    reconcile: (index) => this.#start(Number(index)),
  })
  readonly #init: WorkersInit
  readonly #log: LogFile
  readonly #children = new Set<ChildProcess>()
  /** By the number of the process. It is missing until that listens or fails. */
  readonly #troubles = new Map<number, readonly string[]>()
  #predecessors: readonly number[] = []
  #told: Required<ToWorker> | undefined

  constructor(init: WorkersInit) {
    this.#init = init
    const onError = (err: unknown) =>
      init.logger.warn({ err }, 'ingress.log cannot be written, so requests are not logged')
    this.#log = new LogFile(join(init.data, 'ingress.log'), logFileBytes, onError)
  }

  /** Whether processes of an earlier agent still serve. */
  get hasPredecessors(): boolean {
    return this.#predecessors.length > 0
  }

  /** The processes share their ports with whoever else does that, so this looks first whether the ports are free. */
  async open(): Promise<void> {
    const { http, https, proxy } = this.#init.settings
    if (proxy === 'haproxy') await requireHaproxy()
    stopWorkers(this.#init.data, Math.max(predecessorsMax, this.#count))
    this.#predecessors = workersOf(this.#init.data)
    if (this.hasPredecessors) return
    if (http !== undefined) await requireFree(http, '--ingress')
    if (https !== undefined) await requireFree(https, '--ingress-tls')
  }

  /** The first call starts the processes. */
  tell(message: Required<ToWorker>): void {
    const before = this.#told
    if (isDeepStrictEqual(message, before)) return
    this.#told = message
    const { certificates, ...rest } = message
    const news = isDeepStrictEqual(certificates, before?.certificates) ? rest : message
    for (const child of this.#children) child.send(news, () => undefined)
    if (before === undefined)
      for (let i = 0; i < this.#count; i++) this.controller.enqueue(String(i))
  }

  troubles(): string[] {
    return [...this.#troubles.values()].flat()
  }

  async close(keepsThem: boolean): Promise<void> {
    this.controller.stop()
    const children = [...this.#children]
    if (keepsThem) {
      for (const child of children) leaveAlone(child)
      return await this.#log.flushed()
    }
    stopWorkers(this.#init.data)
    const ended = Promise.all(children.map((child) => once(child, 'exit')))
    for (const child of children) child.kill()
    await within(ended, stopMs + restartMs, () => children.map((child) => child.kill('SIGKILL')))
    await this.#log.flushed()
  }

  get #count(): number {
    const { proxy, processes = Math.min(availableParallelism(), usualCountMax) } =
      this.#init.settings
    return proxy === 'haproxy' || process.platform !== 'linux' ? 1 : processes
  }

  #start(index: number): void {
    const { settings, data } = this.#init
    const { http, https, logs, proxy, trustedProxies } = settings
    const haproxy = proxy === 'haproxy' ? mkdtempSync('/dev/shm/starling-ingress-') : undefined
    const options: WorkerOptions = { data, http, https, logs, haproxy, trustedProxies }
    const command = [process.execPath, '--no-warnings', program, JSON.stringify(options)]
    const child = spawnDetached(command, {
      env: { PATH: searchPath() },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      // The access log is full of quotes, which JSON would have to escape.
      serialization: 'advanced',
    })
    let said = ''
    let hasListened = false
    const note = (more: unknown) => {
      said = `${said}${more}`.slice(-1000)
    }
    child.on('error', note).stderr?.on('data', note)
    killWhenSilent(child, () => note('it hung'))
    child.on('message', (message: FromWorker) => {
      if (message.type === 'beat') return
      if (message.type === 'log') return void this.#log.add(message.lines)
      if (message.type === 'traffic')
        return this.#init.onTraffic(`ingress ${index}`, message.traffic)
      hasListened = true
      this.#setTroubles(index, message.troubles)
      if (this.#troubles.size === this.#count) this.#takeOver()
    })
    child.once('close', (code, signal) => {
      this.#children.delete(child)
      if (haproxy !== undefined) clearAway(child, haproxy)
      if (this.controller.isStopped) return
      this.#setTroubles(index, [
        `a process has exited, and is restarted: ${said.trim() || signal || code}`,
      ])
      this.controller.enqueue(String(index), hasListened ? restartMs : retryMs)
    })
    this.#children.add(child)
    if (child.connected) child.send(this.#told!, () => undefined)
  }

  #setTroubles(index: number, troubles: readonly string[]): void {
    const known = this.troubles()
    for (const trouble of troubles)
      if (!known.includes(trouble)) this.#init.logger.warn(`the ingress: ${trouble}`)
    this.#troubles.set(index, troubles)
  }

  #takeOver(): void {
    for (const pid of this.#predecessors) if (isWorker(pid, this.#init.data)) kill(pid, succession)
    this.#predecessors = []
  }
}

/**
 * The kernel goes on giving connections to a process that hangs. Beats are counted and not timed, so a machine or an
 * agent that stands still kills nothing.
 */
function killWhenSilent(child: ChildProcess, onKill: () => void): void {
  let missed: number | undefined
  const timer = setInterval(() => {
    if (missed === undefined || ++missed <= missedBeatsMax) return
    onKill()
    child.kill('SIGKILL')
  }, beatMs).unref()
  child.on('message', () => {
    missed = 0
  })
  child.once('disconnect', () => clearInterval(timer))
}

function searchPath(): string {
  return `${process.env.PATH ?? defaultPath}:/usr/local/sbin:/usr/sbin`
}

export function requireHaproxy(): Promise<void> {
  return requireProgram('haproxy', searchPath(), '/').catch(() => {
    throw invalidSetting(
      '--ingress-proxy: there is no program haproxy; install HAProxy 2.6 or later',
    )
  })
}

async function requireFree({ host, port }: HostPort, flag: string): Promise<void> {
  const server = createServer((socket) => socket.destroy())
  await once(server.listen(port, host), 'listening').catch((error) => {
    const code = error.code === 'EADDRINUSE' ? 'address-in-use' : 'address-unusable'
    throw new AgentError(
      code,
      `the ingress cannot listen on ${host}:${port} (${error.code}); choose another address with ${flag}`,
    )
  })
  await once(server.close(), 'close')
}

function leaveAlone(child: ChildProcess): void {
  child.stderr?.destroy()
  if (child.connected) child.disconnect()
  child.unref()
}

/** A process that was killed has left its HAProxy, which is in its group. */
function clearAway({ pid }: ChildProcess, directory: string): void {
  if (pid !== undefined) kill(-pid, 'SIGKILL')
  rmSync(directory, { recursive: true, force: true })
}
