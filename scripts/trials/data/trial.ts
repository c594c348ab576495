/**
 * The packages for data run together on three machines, beside a web service. One machine dies and comes back, another
 * one dies for good, and all packages are upgraded and uninstalled. Their own clients work meanwhile.
 */
import assert from 'node:assert/strict'
import type { LocalAgent } from '../../cluster/cluster.ts'
import { keepDownloads } from '../../cluster/downloads.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { Client } from '../client.ts'
import { Bed, eventually, type System } from './bed.ts'
import { flink } from './flink.ts'
import { hdfs, spark, yarn } from './hadoop.ts'
import { bringBack, install, kill, replace, uninstall, upgrade } from './steps.ts'
import { cassandra, zookeeper } from './stores.ts'

const systems = Object.entries<System>({ hdfs, zookeeper, cassandra, flink, spark, yarn })

const web = `id: web
count: 3
tasks:
  - name: server
    process: { command: [python3, -m, http.server, '{starling.port.http}'] }
    ports: [{ name: http }]
    checks: [{ type: tcp, port: http, interval: 5s }]
services: [{ name: web, port: http }]
`

export async function tryData(): Promise<boolean> {
  const lack = whyNoNetBed()
  if (lack !== undefined) throw new Error(`this trial cannot run here: ${lack}`)
  for (const [name, { options }] of systems) await keepDownloads(name, options)
  const trial = new DataTrial()
  try {
    await trial.run()
    return trial.failures === 0
  } finally {
    await trial.end()
  }
}

class DataTrial {
  readonly bed = new Bed()
  failures = 0
  readonly #clients = new Map<string, Client>()

  async run(): Promise<void> {
    const { bed } = this
    const { agents } = bed.cluster
    for (let i = 0; i < 3; i++) await bed.addMachine()
    bed.write('web.yaml', web)
    await bed.say('run web.yaml --wait')
    await this.#startClient('web', undefined)
    await this.#installAll()
    await this.#startClient('cassandra', 'cassandra-driver==3.30.1')

    await this.#interrupt('duringOutage', agents[1]!)
    await this.step('n2 comes back', bringBack(bed, agents[1]!))
    await this.#interrupt('duringLoss', agents[2]!)
    await this.step('n4 takes the place of n3', replace(bed, agents[2]!))
    await this.#each('n4 has the data of', (system) => system.afterReplacement?.(bed, agents[3]!))

    await this.#each('upgrade', (system, name) => upgrade(bed, name, system))
    await this.#each('work after the upgrade of', (system) => system.afterUpgrade(bed))
    await this.step('the clients have lost nothing', this.#finishClients())
    await this.step(
      'uninstall leaves only volumes',
      uninstall(
        bed,
        systems.map(([name]) => name),
      ),
    )
  }

  async end(): Promise<void> {
    for (const client of this.#clients.values()) client.kill()
    await this.bed.stop()
  }

  /** The trial goes on after a failure, because the steps before it take half an hour. */
  async step(what: string, work: Promise<unknown>): Promise<void> {
    const begunAt = performance.now()
    const failure = await work.then(
      () => undefined,
      (error: Error) => error,
    )
    if (failure !== undefined) this.failures++
    const took = ((performance.now() - begunAt) / 1000).toFixed(0)
    process.stdout.write(`${failure ? 'FAIL' : 'ok  '} ${what}  ${took} s\n`)
    if (failure !== undefined) process.stdout.write(`${failure.stack}\n`)
  }

  async #each(what: string, begin: (system: System, name: string) => Promise<unknown> | undefined) {
    const steps = systems.map(([name, system]) => {
      const work = begin(system, name)
      return work && this.step(`${what} ${name}`, work)
    })
    await Promise.all(steps)
  }

  /** Those with a master wait for HDFS and for each other, because machines are cordoned to place it. */
  async #installAll(): Promise<void> {
    const add = async (name: string, system: System) => {
      await this.step(`install ${name}`, install(this.bed, name, system))
      if (system.prepare) await this.step(`write to ${name}`, system.prepare(this.bed))
    }
    const addHadoop = async () => {
      for (const each of Object.entries({ hdfs, spark, yarn })) await add(...each)
    }
    await Promise.all([addHadoop(), add('cassandra', cassandra), add('zookeeper', zookeeper)])
    await add('flink', flink)
  }

  async #interrupt(when: 'duringOutage' | 'duringLoss', victim: LocalAgent): Promise<void> {
    const rests = new Map<string, () => Promise<unknown>>()
    // Spark and YARN come last, because their work does not wait for the death.
    for (const [name, { [when]: begin }] of systems)
      if (begin !== undefined) rests.set(name, await begin(this.bed, victim))
    await kill(this.bed, victim)
    await Promise.all(
      [...rests].map(([name, rest]) =>
        this.step(`${name} ends its work without ${victim.name}`, rest()),
      ),
    )
  }

  async #startClient(name: string, library: string | undefined): Promise<void> {
    const { cluster, first, network } = this.bed
    const wrap = [...network.options.wrap(0), 'env', 'PAUSE=0.25']
    const client = new Client(cluster.directory, {
      name,
      library,
      password: '',
      apis: [first.api],
      wrap,
    })
    this.#clients.set(name, client)
    await eventually(() => client.confirmed > 0, `${name} answers`)
  }

  async #finishClients(): Promise<void> {
    for (const [name, client] of this.#clients) {
      const account = await client.finish()
      process.stdout.write(`     ${name} ${JSON.stringify(account)}\n`)
      assert.equal(account.lost, 0)
    }
    this.#clients.clear()
  }
}
