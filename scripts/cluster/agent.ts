/** One agent on this machine: a real process with a data directory of its own. */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { program } from './checkout.ts'
import { markedPath } from './names-processes.ts'
import { killGroup, processesWithin, taskProcesses } from './task-processes.ts'

export interface AgentInit {
  readonly name: string
  readonly data: string
  readonly keyFile: string
  readonly host: string
  readonly apiPort: number
  readonly peerPort: number
  readonly join: readonly string[]
  /** A command to run the agent with, such as `nsenter` with its arguments. */
  readonly wrap: readonly string[]
  readonly flags: readonly string[]
  readonly env: NodeJS.ProcessEnv
  /** `scripts/starling` of another checkout. @default that of this one */
  readonly program?: string | undefined
}

const namesFlag = /^--(names|service-discovery)\b/
const closedCodes = ['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET']
const retriesMax = 8

/** An agent sees its peers before it has caught up with them. It holds a request for seconds, then refuses it. */
async function saysStarting(answer: Response): Promise<boolean> {
  if (answer.status !== 503) return false
  const problem = await answer
    .clone()
    .json()
    .catch(() => ({}))
  return (problem as { cause?: { code: string } }).cause?.code === 'starting'
}

export class LocalAgent {
  readonly name: string
  readonly data: string
  readonly api: string
  readonly peer: string
  readonly logFile: string
  /** What the next start runs. Another one upgrades the agent. */
  program: string
  child: ChildProcess | undefined
  /** Requests send it, if it is set. */
  token: string | undefined
  readonly #init: AgentInit

  constructor(init: AgentInit) {
    this.#init = init
    this.program = init.program ?? program
    this.name = init.name
    this.data = init.data
    this.api = `http://127.0.0.1:${init.apiPort}`
    this.peer = `${init.host}:${init.peerPort}`
    this.logFile = `${init.data}.log`
  }

  get isRunning(): boolean {
    return (
      this.child !== undefined && this.child.exitCode === null && this.child.signalCode === null
    )
  }

  get pid(): number {
    return this.child?.pid ?? 0
  }

  start(flags: readonly string[] = []): void {
    const { name, data, keyFile, join: seeds, wrap } = this.#init
    mkdirSync(data, { recursive: true })
    const log = openSync(this.logFile, 'a')
    const [first, ...args] = [
      ...wrap,
      ...[this.program, 'agent', '--name', name, '--data', data, '--key', keyFile],
      ...['--api', this.api.slice('http://'.length), '--listen', this.peer],
      ...(seeds.length > 0 ? ['--join', seeds.join(',')] : []),
      ...this.#init.flags,
      ...flags,
    ]
    // An agent of root would change the network of this machine.
    const env: NodeJS.ProcessEnv = { STARLING_NAMES: 'off', ...process.env, ...this.#init.env }
    const mayServeNames = env.STARLING_NAMES !== 'off' || args.some((each) => namesFlag.test(each))
    if (mayServeNames || env.STARLING_SERVICE_DISCOVERY) env.PATH = markedPath(env.PATH ?? '', data)
    this.child = spawn(first!, args, { stdio: ['ignore', log, log], env })
    closeSync(log)
  }

  /** `kill -9` of the agent alone. Its tasks go on. */
  async kill(): Promise<void> {
    await this.#end('SIGKILL')
  }

  /** Kills the agent and its tasks at the same moment, as the death of their machine would. */
  async killMachine(): Promise<void> {
    const ended = this.#end('SIGKILL')
    this.killTasks()
    await ended
  }

  /** SIGTERM, then SIGKILL if the agent has not exited in time. */
  async terminate(killAfterMs = 20_000): Promise<void> {
    const timer = setTimeout(() => this.child?.kill('SIGKILL'), killAfterMs)
    await this.#end('SIGTERM')
    clearTimeout(timer)
  }

  killTasks(): void {
    for (const { pid } of processesWithin(this.data)) killGroup(pid)
  }

  /** The running processes of its tasks. */
  taskPids(): number[] {
    return taskProcesses(this.data).map(({ pid }) => pid)
  }

  /** The allocations that have running processes, whether an agent knows of them or not. */
  taskAllocations(): string[] {
    return [...new Set(taskProcesses(this.data).map(({ allocation }) => allocation))]
  }

  async get<T>(path: string): Promise<T> {
    return (await (await this.request('GET', path)).json()) as T
  }

  /** Asks again where a real client would. */
  async request(method: string, path: string, body?: unknown): Promise<Response> {
    for (let i = 0; i < retriesMax; i++) {
      // After a long freeze, an agent closes all its idle connections, and several may be in use again by then.
      const answer = await this.#send(method, path, body).catch((error) => {
        if (method !== 'GET' || !closedCodes.includes(error.cause?.code)) throw error
      })
      if (answer && !(await saysStarting(answer))) return answer
    }
    return await this.#send(method, path, body)
  }

  #send(method: string, path: string, body: unknown): Promise<Response> {
    return fetch(this.api + path, {
      method,
      signal: AbortSignal.timeout(60_000),
      headers: {
        ...(body !== undefined && { 'content-type': 'application/json' }),
        ...(this.token !== undefined && { authorization: `Bearer ${this.token}` }),
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    })
  }

  /** The number of members that it sees alive; 0 while it does not answer. */
  async aliveCount(): Promise<number> {
    try {
      const cluster = await this.get<{ members: { alive: number } }>('/v1/cluster')
      return cluster.members.alive
    } catch {
      return 0
    }
  }

  log(): string {
    return readFileSync(this.logFile, 'utf8')
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    const child = this.child
    if (child === undefined || !this.isRunning) return
    const ended = new Promise((resolve) => child.once('exit', resolve))
    child.kill(signal)
    await ended
  }
}
