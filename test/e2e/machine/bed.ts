/** Agents on hosts of their own, of which the second has a Docker engine, and the jobs that the tests give them. */

import * as assert from 'uvu/assert'
import type { Allocation } from '../../../node/api/allocations.ts'
import { type LocalAgent, until } from '../../../scripts/cluster/cluster.ts'
import { image } from '../../../scripts/testbed/docker-engine.ts'
import { TestBed } from '../../../scripts/testbed/test-bed.ts'

export const boundMs = 120_000

export class MachineBed extends TestBed {
  readonly engine = this.engines[1]!

  constructor() {
    const engineOf = (machine: number) => (machine === 1 ? { hasFirewall: true } : undefined)
    super({ agents: 3, flags: ['--names', 'auto'], engineOf })
  }

  agent(host: number): LocalAgent {
    return this.cluster.agents[host - 1]!
  }

  /** Resolves with all that the script prints, whether it fails or not. */
  async sh(host: number, script: string): Promise<string> {
    const { out, err } = await this.execOn(host - 1, ['sh', '-c', script], { timeout: boundMs })
    return (out + err).trim()
  }

  /** Resolves with what the engine answers. */
  askEngine(method: string, path: string): Promise<string> {
    return this.sh(
      2,
      `curl -sS -X ${method} --unix-socket ${this.engine.socketPath} http://engine${path}`,
    )
  }

  async submit(...jobs: { id: string }[]): Promise<void> {
    for (const job of jobs) {
      const answer = await this.agent(1).request('POST', '/v1/jobs?upsert=true', job)
      assert.ok(answer.ok, await answer.text())
    }
    for (const { id } of jobs)
      await until(
        async () => (await this.instanceOf(id))?.healthy === true,
        `${id} is healthy`,
        boundMs,
      )
  }

  async instanceOf(job: string): Promise<Allocation | undefined> {
    const { items = [] } = await this.agent(1).get<{ items?: Allocation[] }>(
      `/v1/jobs/${job}/allocations`,
    )
    return items.find(({ state }) => state === 'running')
  }

  async urlOf(service: string): Promise<string> {
    return `http://${(await this.agent(1).get<{ address: string }>(`/v1/services/${service}`)).address}`
  }

  /** Waits until a program on the host gets this from the URL. */
  async answers(host: number, url: string, expected: string): Promise<void> {
    let last = ''
    const isRight = async () => {
      last = await this.sh(host, `curl -gsS -m 2 '${url}'`)
      return last === expected
    }
    await until(isRight, `${url} answers "${expected}" on host ${host}`, boundMs, 250).catch(
      (error) => {
        throw new Error(`${error.message}, but "${last}"`)
      },
    )
  }
}

/** A service with one instance on that node. It has no restart attempt, and stays where its node is. */
export function service(id: string, node: string, task: object, offered: object = {}) {
  return {
    id,
    constraints: [{ attribute: 'node.name', operator: '=', value: node }],
    tasks: [
      { name: 'main', resources: { cpu: 20, memory: 32 }, ports: [{ name: 'http' }], ...task },
    ],
    services: [{ name: id, port: 'http', ...offered }],
    restart: { attempts: 0 },
    lostAfter: '10m',
    update: { minHealthyTime: '0s' },
  }
}

export function shell(script: string) {
  return { process: { command: ['sh', '-c', script] } }
}

export function container(script: string, network = 'bridge') {
  return {
    docker: { image, network, args: ['sh', '-c', script] },
    ports: [{ name: 'http', container: 80 }],
  }
}
