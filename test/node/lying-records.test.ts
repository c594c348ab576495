/** Records that pass their schemas, but that no honest member writes. An error in their readers ends a process. */
import { deflateRawSync } from 'node:zlib'
import { pino } from 'pino'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemTimers } from '../../node/base/controller/timers.ts'
import { Interests } from '../../node/cluster/interests.ts'
import { pack, unpack } from '../../node/compat/shared/documents.ts'
import { TableReader } from '../../node/features/discovery/table-reader.ts'
import { StoredCertificates } from '../../node/features/ingress/certificates/stored.ts'
import { readRoutingTable } from '../../node/features/ingress/table/read.ts'
import { poolsFileSchema } from '../../node/features/pools/config.ts'
import { NodeScaler } from '../../node/features/pools/node-scaler.ts'
import { Sealer } from '../../node/tasks/secrets/sealer.ts'
import { stampAt } from '../../protocol/base/id.ts'
import { anything } from '../../protocol/base/schema.ts'
import type { Value } from '../../protocol/base/value.ts'
import type { Command } from '../../protocol/contract/request.ts'
import { slotsWithAddress } from '../../protocol/records/job/service.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { signRecord } from '../../protocol/replication/store/signature.ts'
import { until } from '../../scripts/cluster/cluster.ts'
import { samplesOf } from '../../scripts/fuzzing/schema-samples.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'
import { toySeal } from '../../scripts/testbed/worlds/replicas.ts'
import { gateOf } from './gate.ts'

const lies = suite('lying records')

/** Only b has room for jobs, and it lies to a. */
class World extends Agents {
  #counter = 1e6

  constructor() {
    super()
    this.start('a', { cpu: 1 })
    this.start('b')
    this.advance(3000)
  }

  get view() {
    return this.core('a').view()
  }

  async names() {
    const reader = new TableReader(() => this.view)
    await reader.update()
    reader.close()
    return reader.parts()
  }

  /** Returns the key of the record of its one allocation. */
  runWeb(): string {
    const tasks = [
      { name: 'main', process: { command: ['sleep', '9'] }, ports: [{ name: 'http' }] },
    ]
    const services = [{ name: 'web', port: 'http', listen: 80, routes: [{ host: 'a.example' }] }]
    this.submit('b', { id: 'web', slotAddresses: true, tasks, services })
    this.advance(2000)
    return kinds.allocation.key('b', this.view.allocations()[0]!.body.id)
  }

  lie(key: string, fields: object): void {
    const body = { ...(this.view.record(key)?.body as object), ...fields } as Value
    this.send(key, body)
    assert.equal(this.view.record(key)?.body, body)
  }

  send(key: string, body: Value): void {
    const dot = { author: 'b', counter: ++this.#counter }
    const record = { ...dot, key, body, stamp: stampAt(this.now + 1), replaces: null }
    const records = [signRecord(record, toySeal('b'))]
    const message = { type: 'replicate', id: 1, records } as const
    this.tell('a', { type: 'message-received', from: 'b', message })
  }
}

const oddIds = ['', 'a', 'b', 'web', '__proto__', 'b/', '/b', 'a/x', 'b/x', 'b/x/y', 'a/x/y']
for (const [name, kind] of Object.entries(kinds))
  lies(`keys of the kind ${name} with missing or surplus ids do not stop a core`, () => {
    const world = new World()
    world.runWeb()
    for (const body of [{}, ...samplesOf(kind.schema), null]) {
      for (const id of oddIds) world.send(kind.prefix + id + kind.suffix, body as Value)
      world.advance(500)
      const { view } = world
      assert.not.throws(() => [view.nodes(), view.jobs(), view.allocations(), view.volumes()])
    }
    world.submit('a', { id: 'later' })
    world.advance(500)
    assert.ok(world.view.job('later'))
  })

lies('an allocation of the job __proto__ gives no property to all objects', async () => {
  const world = new World()
  world.lie(world.runWeb(), { job: '__proto__' })
  const { jobs } = await world.names()
  const polluted = Object.keys(Object.prototype)
  for (const name of polluted) Reflect.deleteProperty(Object.prototype, name)
  assert.equal(polluted, [])
  assert.equal(Object.keys(jobs).sort(), ['__proto__', 'web'])
})

const uncallable = [{ host: '' }, { host: 'a\0' }, { ports: { http: 0 } }]
for (const fields of uncallable)
  lies(`no proxy is told of an instance with ${JSON.stringify(fields)}`, async () => {
    const world = new World()
    const allocation = world.runWeb()
    const counts = async () => [
      (await world.names()).services[0]!.ports[80]!.length,
      readRoutingTable(world.view, () => []).rules[0]!.targets.length,
    ]
    assert.equal(await counts(), [1, 1])
    world.lie('host' in fields ? kinds.node.key('b') : allocation, fields)
    assert.equal(await counts(), [0, 0])
  })

lies('a count gives a job no more slots with names than it has addresses', async () => {
  const world = new World()
  world.runWeb()
  world.lie(kinds.count.key('web'), { count: 10_000 })
  assert.is(Object.keys((await world.names()).jobs.web!).length, slotsWithAddress)
})

lies('a job whose last success is at a time that no Date can hold is shown', () => {
  const world = new World()
  world.submit('b', { id: 'tick', type: 'batch', schedule: { cron: '* * * * * *' } })
  world.advance(3000)
  world.lie(kinds.runs.key('tick'), { lastSuccess: Number.MAX_SAFE_INTEGER })
  assert.is(world.view.jobs()[0]!.schedule?.overdueMs, 0)
})

lies('a secret whose certificate is an object without a text gives no certificate', () => {
  const world = new World()
  const sealer = new Sealer({ keys: [new Uint8Array(32)], former: [] })
  const sealed = sealer.seal('tls', '{"tls.crt":{"base64":"","toString":1}}')
  world.lie(kinds.secret.key('tls'), { sealed, setBy: 'b' })
  const stored = new StoredCertificates({ view: () => world.view, sealer })
  assert.match(stored.in('tls') as string, /must have a certificate and its key/)
})

lies('a node with a null byte in its name is a failure of the hook of pools', async () => {
  const world = new World()
  world.lie(kinds.node.key('b'), { name: 'b\0', labels: { pool: 'p' } })
  const pools = [{ name: 'p', cpu: 1000, memory: 1000, max: 1 }]
  const config = poolsFileSchema.read({ hook: ['true'], removeAfter: '1ms', pools }, '', [])
  const request = async (command: Command) => {
    world.ask('a', command)
    world.advance(100)
    return { ok: true }
  }
  const view = () => world.view
  const interests = new Interests({ view, tell: (event) => world.tell('a', event) })
  const backend = { self: 'a', view, interests, ready: () => true, request }
  const scaler = new NodeScaler(config, {
    backend,
    logger: pino({ enabled: false }),
    timers: systemTimers,
    gate: gateOf(world, backend),
    evacuate: async () => undefined,
  })
  await until(
    () => scaler.reconcile().then(() => scaler.steps.length > 0),
    'the hook is called',
    10_000,
  )
  assert.match(scaler.steps[0]!.failure ?? '', /null byte/)
})

lies('a document of a million small objects is not unpacked, but one with such a text is', () => {
  const objects = `[${'{},'.repeat(1e6)}{}]`
  assert.is(unpack(deflateRawSync(objects).toString('base64'), anything()), undefined)
  const content = { text: `"${objects}` }
  assert.equal(unpack(pack(content)!, anything()), content)
})

lies.run()
