/** Two agents with a Docker engine each on a flat network, a third host that is no member, and probes between them. */

import { type ChildProcess, execFile } from 'node:child_process'
import * as assert from 'uvu/assert'
import type { Allocation } from '../../../node/api/allocations.ts'
import { type LocalAgent, until } from '../../../scripts/cluster/cluster.ts'
import { image } from '../../../scripts/testbed/docker-engine.ts'
import { TestBed } from '../../../scripts/testbed/test-bed.ts'

export const boundMs = 120_000
export const outsider = '10.66.0.3'

/** Each answers with the address of its caller, on each of the ports. */
export function server(...ports: string[]): string {
  const answer = 'printf "Content-Type: text/plain\\r\\n\\r\\nfrom $REMOTE_ADDR"'
  const serving = ports.map((port) => `busybox httpd -f -p 0.0.0.0:${port} -h site &`).join(' ')
  return `mkdir -p site/cgi-bin; printf '#!/bin/sh\\n%s\\n' '${answer}' >site/cgi-bin/index.cgi
chmod +x site/cgi-bin/index.cgi; trap 'exit 0' TERM; ${serving} wait`
}

/** A command that runs another one where a caller is. */
export type Caller = readonly string[]

/** A name for the row, the caller, HOST:PORT, and whether policies allow it. */
export type Row = readonly [string, Caller, string, boolean]

export interface Running {
  readonly from: Caller
  readonly ip: string
  /** Its port `http` at the mesh address of its node. */
  readonly hostPort: string
  readonly allocation: Allocation
}

export class PolicyBed extends TestBed {
  readonly #servers: ChildProcess[] = []

  constructor() {
    const engineOf = (machine: number) => (machine < 2 ? { hasFirewall: true } : undefined)
    super({ agents: 2, machines: 3, runtime: 'auto', flags: ['--names', 'auto'], engineOf })
  }

  agent(host: number): LocalAgent {
    return this.cluster.agents[host - 1]!
  }

  /** Only the first agent is asked, because one that isolates its processes wants a token. */
  async whole(): Promise<void> {
    const isWhole = async () => (await this.agent(1).aliveCount()) === 2
    await until(isWhole, 'the agents see each other', boundMs)
  }

  root(host: number): Caller {
    return this.network.options.wrap(host - 1)
  }

  /** A process in the network of the host, with a user of its own as a task has. */
  user(host: number): Caller {
    return [...this.root(host), 'setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
  }

  /** Resolves with all that the script prints, whether it fails or not. */
  sh(caller: Caller, script: string): Promise<string> {
    const [first, ...rest] = [...caller, 'sh', '-c', script]
    return new Promise((resolve) =>
      execFile(first!, rest, { timeout: boundMs }, (_, out, err) => resolve((out + err).trim())),
    )
  }

  async send(method: string, path: string, body?: unknown): Promise<void> {
    const answer = await this.agent(1).request(method, path, body)
    assert.ok(answer.ok, await answer.text())
  }

  /** Waits until the job has one instance, which is healthy and has its own address if it should. */
  async running(job: string, hasAddress = true): Promise<Running> {
    let found: Allocation[] = []
    const isUp = async () => {
      const path = `/v1/jobs/${encodeURIComponent(job)}/allocations`
      const { items = [] } = await this.agent(1).get<{ items?: Allocation[] }>(path)
      found = items.filter(({ state }) => state !== 'complete' && state !== 'failed')
      return (
        found.length === 1 &&
        found[0]!.healthy &&
        (found[0]!.meshAddress !== undefined) === hasAddress
      )
    }
    await until(isUp, `${job} is healthy`, boundMs, 200).catch((error) => {
      throw new Error(`${error.message}: ${JSON.stringify(found)}`)
    })
    const allocation = found[0]!
    const { meshAddress: ip, host, ports, tasks } = allocation
    const from = ['nsenter', `--net=/proc/${tasks[0]!.pid}/ns/net`]
    return { from, ip: ip!, hostPort: `${host}:${ports.http ?? ports['tcp-80']}`, allocation }
  }

  async addressOf(service: string): Promise<string> {
    const path = `/v1/services/${encodeURIComponent(service)}`
    return (await this.agent(1).get<{ address: string }>(path)).address
  }

  /** The image has no server for UDP, so one of this machine runs in the network of the instance. */
  answerDatagrams([first, ...rest]: Caller, port: number): void {
    const script = `const socket = require('node:dgram').createSocket('udp4').bind(${port})
socket.on('message', (_, from) => socket.send('from ' + from.address + '\\n', from.port, from.address))
process.stdin.resume().on('end', () => process.exit())`
    this.#servers.push(execFile(first!, [...rest, process.execPath, '-e', script]))
  }

  /** Resolves with the address that the server has seen, or undefined if there is no answer. */
  async call(caller: Caller, place: string): Promise<string | undefined> {
    const [, host, port] = /^udp:\/\/(.+):(\d+)$/.exec(place) ?? []
    const datagram = `bash -c 'exec 3<>/dev/udp/${host}/${port}; echo >&3; timeout 2 head -n 1 <&3'`
    const answer = await this.sh(caller, host ? datagram : `curl -s -m 2 http://${place}/`)
    return /^from (\S+)$/.exec(answer)?.[1]
  }

  /** Waits until all rows are right in one round. With `isOpen` all of them have to be allowed. */
  async expect(rows: readonly Row[], isOpen = false): Promise<void> {
    let wrong: string[] = []
    const areRight = async () => {
      const seen = await Promise.all(rows.map(([, caller, place]) => this.call(caller, place)))
      wrong = rows.flatMap(([name, , , isAllowed], i) =>
        (seen[i] !== undefined) === (isOpen || isAllowed) ? [] : `${name}: ${seen[i] ?? 'denied'}`,
      )
      return wrong.length === 0
    }
    await until(areRight, 'the connections are as expected', boundMs / 3).catch(() => undefined)
    assert.equal(wrong, [])
  }

  override async stop(): Promise<void> {
    for (const child of this.#servers) child.kill()
    await super.stop()
  }
}

const task = {
  name: 'main',
  resources: { cpu: 10, memory: 32 },
  checks: [{ type: 'http', port: 'http', interval: '500ms', timeout: '10s', failures: 20 }],
  stopGrace: '1s',
  stopDelay: '0s',
}

/** It listens on 80, 81 and 90. Only the first is declared, unless `ports` has more. */
export function container(ports: readonly object[] = [], network = 'bridge') {
  const docker = { image, network, args: ['sh', '-c', server('80', '81', '90')] }
  return { ...task, docker, ports: [{ name: 'http', container: 80 }, ...ports] }
}

export function program(more: object = {}) {
  const process = { command: ['sh', '-c', server('$PORT_HTTP')], ...more }
  return { ...task, process, ports: [{ name: 'http' }] }
}

export function job(id: string, node: number, main: object, more: object = {}) {
  return {
    id,
    constraints: [{ attribute: 'node.name', operator: '=', value: `n${node}` }],
    tasks: [main],
    services: [{ name: id.split('/').at(-1), port: 'http' }],
    lostAfter: '10m',
    update: { minHealthyTime: '0s' },
    ...more,
  }
}
