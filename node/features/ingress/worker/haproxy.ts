/**
 * Runs an installed HAProxy, 2.6 or later. It is told of instances while it runs, so a roll-out closes no connection of
 * a client. For other changes a new HAProxy takes the listening sockets over from the old one.
 */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { spawn } from '../../../base/spawn.ts'
import type { Meters } from '../../autoscale/traffic/meters.ts'
import { haproxyConfig, type Running, serversOf } from '../configs/haproxy.ts'
import type { Certificates } from '../proxy/front.ts'
import type { RoutingTable } from '../table/table.ts'
import { HaproxyTraffic } from './haproxy-traffic.ts'
import { type Engine, ingressUser, type ToWorker, type WorkerOptions } from './messages.ts'
import { Spool } from './spool.ts'

const startMs = 20_000
const answerMs = 5000
const lookMs = 25
/** These are the defaults of a server in the file. One that is added later has none, and keeps no connection open. */
const pooling = 'pool-max-conn -1 pool-purge-delay 5s'

export class Haproxy implements Engine {
  readonly #options: WorkerOptions
  readonly #spool: Spool | undefined
  readonly #socket: string
  readonly #traffic: HaproxyTraffic
  /** The one that listens, and earlier ones that still have connections. */
  readonly #children = new Set<ChildProcess>()
  #current: ChildProcess | undefined
  /** All that it was started with, but for the instances. */
  #shape = ''
  /** By `backend/server`: the weights of those that it has. One that is disabled has 0. */
  #weights = new Map<string, number>()

  constructor(options: WorkerOptions, log: (lines: string) => void, meters: Meters) {
    this.#traffic = new HaproxyTraffic(meters, (command) => this.#ask(command))
    this.#options = options
    this.#spool = options.logs ? new Spool(this.#file('access.log'), log) : undefined
    this.#socket = this.#file('haproxy.sock')
    process.once('exit', () => {
      for (const child of this.#children) child.kill()
      rmSync(options.haproxy!, { recursive: true, force: true })
    })
  }

  async update({ table: whole, certificates, thumbprint }: Required<ToWorker>): Promise<string[]> {
    const table = await this.#traffic.follow({ ...whole, streams: [] })
    const bare = table.rules.map(({ metered: _, ...rule }) => ({
      ...rule,
      targets: rule.targets[0]?.isSticky === true,
    }))
    const shape = JSON.stringify([bare, table.secureHosts, certificates, thumbprint])
    // If a new configuration is refused, the old HAProxy still has to know the instances.
    const isTold =
      this.#current !== undefined && (await this.#tellServers(table).catch(() => false))
    if (isTold && shape === this.#shape) return []
    try {
      await this.#start({ table, certificates, thumbprint })
    } catch (error) {
      if (this.#current === undefined) throw error
      return [(error as Error).message]
    }
    this.#shape = shape
    return []
  }

  async drain(): Promise<void> {
    const current = this.#current
    this.#current = undefined
    current?.kill('SIGUSR1')
    await Promise.all([...this.#children].map((child) => once(child, 'close')))
    this.#spool?.look()
  }

  #file(name: string): string {
    return join(this.#options.haproxy!, name)
  }

  /** Resolves with false if HAProxy has refused something. New instances come first, so that some are always there. */
  async #tellServers(table: RoutingTable): Promise<boolean> {
    const servers = serversOf(table)
    let isTold = true
    for (const [name, { weight, settings }] of servers) {
      const known = this.#weights.get(name)
      if (known === weight) continue
      const isThere =
        known !== undefined ||
        /registered/.test(await this.#ask(`add server ${name} ${settings} ${pooling}`))
      const said =
        isThere && (await this.#ask(`set server ${name} weight ${weight}; enable server ${name}`))
      if (said === '') this.#weights.set(name, weight)
      else isTold = false
    }
    for (const name of this.#weights.keys()) {
      if (servers.has(name)) continue
      this.#weights.set(name, 0)
      // One that still has connections cannot be deleted, and is tried again with the next table.
      if (/deleted/.test(await this.#ask(`disable server ${name}; del server ${name}`)))
        this.#weights.delete(name)
    }
    return isTold
  }

  async #ask(commands: string): Promise<string> {
    const socket = connect(this.#socket).setTimeout(answerMs, () =>
      socket.destroy(new Error('HAProxy does not answer')),
    )
    socket.write(`${commands}\n`)
    return (await text(socket)).trim()
  }

  /** Rejects with what HAProxy has said, if it does not start. */
  async #start({
    table,
    certificates,
    thumbprint,
  }: Omit<Required<ToWorker>, 'users'>): Promise<void> {
    const { http, https, logs } = this.#options
    const keys = this.#file('certificates')
    const running: Running = {
      ...{ socket: this.#socket, logs, thumbprint, hasFallback: '*' in certificates },
      certificateList: writeCertificates(keys, certificates),
      user: process.getuid?.() === 0 ? ingressUser : undefined,
    }
    writeFileSync(
      this.#file('haproxy.cfg'),
      haproxyConfig(table, { http, https, certificates: keys }, running),
    )
    const takeOver =
      this.#current === undefined ? [] : ['-x', this.#socket, '-sf', `${this.#current.pid}`]
    const child = spawn('haproxy', ['-db', '-f', this.#file('haproxy.cfg'), ...takeOver], {
      stdio: ['ignore', this.#spool?.descriptor ?? 'ignore', 'pipe'],
    })
    const before = this.#current
    this.#current = undefined
    const complaint = await this.#watch(child)
    rmSync(keys, { recursive: true, force: true })
    this.#current = complaint === undefined ? child : before
    if (complaint !== undefined) throw new Error(`HAProxy does not start: ${complaint}`)
    this.#weights = new Map([...serversOf(table)].map(([name, { weight }]) => [name, weight]))
  }

  /** Resolves with undefined when it answers, or with why it does not. */
  async #watch(child: ChildProcess): Promise<string | undefined> {
    let said = ''
    const note = (more: unknown) => {
      said = `${said}${more}`.slice(-1000)
    }
    this.#children.add(child)
    child.on('error', note).stderr!.on('data', note)
    child.once('close', () => {
      this.#children.delete(child)
      // The agent starts this process again.
      if (child === this.#current) throw new Error(`HAProxy has exited: ${said}`)
    })
    for (
      const until = performance.now() + startMs;
      this.#children.has(child) && performance.now() < until;
      await pause(lookMs)
    ) {
      const info = await this.#ask('show info').catch(() => '')
      if (info.includes(`\nPid: ${child.pid}\n`)) return undefined
    }
    child.kill('SIGKILL')
    return said.trim().replace(/\s+/g, ' ') || 'it does not answer'
  }
}

/** Returns the file that lists them. HAProxy shows the first one to clients for which it has none. */
function writeCertificates(directory: string, certificates: Certificates): string {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const all = Object.entries(certificates).sort(([a], [b]) => Number(b === '*') - Number(a === '*'))
  const lines = all.map(([host, pem], i) => {
    writeFileSync(join(directory, `${i}.pem`), pem)
    return `${join(directory, `${i}.pem`)} ${host === '*' ? '!*' : host}\n`
  })
  writeFileSync(join(directory, 'list'), lines.join(''))
  return join(directory, 'list')
}
