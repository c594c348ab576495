/** The compatibility APIs at n1, in a cluster with two holders. That node neither holds nor hosts the test's jobs. */
import * as assert from 'uvu/assert'
import { ControllerSet } from '../../../node/base/controller/controller-set.ts'
import { dcosDoor } from '../../../node/compat/dcos/mount.ts'
import { kubernetesDoor } from '../../../node/compat/kubernetes/mount.ts'
import type { Fields } from '../../../node/compat/kubernetes/objects/object.ts'
import { Store } from '../../../node/compat/kubernetes/store/store.ts'
import { mesosDoor } from '../../../node/compat/mesos/mount.ts'
import type { Agent } from '../../../node/compat/shared/agent.ts'
import { apiOf, TestBackend } from '../api/backend.ts'
import { TestCluster } from '../api/cluster.ts'
import { type Asked, askOf, webJob } from '../api/fixture.ts'
import { gateOf } from '../gate.ts'
import { type Manifest, pathOf } from './kubernetes/world.ts'

const names = ['n1', 'n2', 'n3', 'n4', 'n5']

export class ShardedWorld {
  readonly cluster = new TestCluster(names, { config: { probeIntervalMs: 4000 } })
  readonly backend = new TestBackend(this.cluster, 'n1')
  readonly store = new Store(this.backend, [])
  readonly #failures: unknown[] = []
  #lastName = 0
  url = ''

  static async run(test: (world: ShardedWorld) => Promise<void>): Promise<void> {
    const world = new ShardedWorld()
    const { cluster, backend } = world
    for (const name of names) cluster.changeNode(name, { runtimes: ['process', 'docker'] })
    cluster.cordon('n1')
    world.setHolders(2)
    const agent = world.#agent()
    const plugins = [
      kubernetesDoor(backend, agent.onError).serve,
      dcosDoor(agent),
      mesosDoor(agent),
    ]
    const api = apiOf(backend, { plugins })
    world.url = (await api.listen('127.0.0.1', 0)).url
    try {
      await test(world)
    } finally {
      await api.close()
    }
    if (world.#failures.length > 0) throw world.#failures[0]
  }

  setHolders(holders: number | null): void {
    this.cluster.apply({ type: 'set-shard-holders', holders, copies: null })
  }

  ask(method: string, path: string, body?: object): Promise<Asked> {
    const type = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}
    return askOf(this.url, method, path, body, type)
  }

  async create(object: Manifest): Promise<void> {
    const { status, json } = await this.ask('POST', pathOf('default', object), object)
    assert.is(status, 201, json.message)
    this.cluster.agents.advance(30_000)
  }

  async pods(): Promise<Fields[]> {
    return (await this.ask('GET', '/api/v1/pods')).json.items
  }

  /** Returns an unused id of a job that n1 will not hold. */
  foreignName(): string {
    for (;;) {
      const job = `web${++this.#lastName}`
      this.cluster.submit(webJob({ id: job, count: 0, services: [] }))
      const isHeld = this.cluster.view().holdersOf(job)!.includes(this.backend.self)
      this.cluster.apply({ type: 'delete-job', job, ifMatch: null, copies: null })
      if (!isHeld) return job
    }
  }

  /** Lets the subscription expire, and the records go. */
  forget(job: string): void {
    this.cluster.agents.advance(400_000)
    assert.equal(this.cluster.view().allocations({ job }), [])
  }

  /** They stay alive for each other, because the other nodes still reach them. */
  cutFromHolders(job: string): void {
    for (const holder of this.cluster.view().holdersOf(job)!)
      this.cluster.agents.network.cut(this.backend.self, holder)
  }

  #agent(): Agent {
    const onError = (error: unknown): void => void this.#failures.push(error)
    return {
      backend: this.backend,
      controllers: new ControllerSet({ warn: onError }),
      gate: gateOf(this.cluster.agents, this.backend),
      cluster: 'test',
      authority: () => assert.unreachable() as never,
      admitJob: async () => {},
      keepFile: async () => assert.unreachable(),
      onError,
    }
  }
}
