/** A ConfigMap or Secret that loses a merge is restored as a whole, or its conflict says why it cannot be. */

import { createHash } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newAccessToken } from '../../../../node/api/auth/access-tokens.ts'
import { newClusterKey } from '../../../../node/cluster/identity/cluster-key.ts'
import { type Keyring, newKeyring } from '../../../../node/cluster/identity/keyring.ts'
import { kubernetesDoor } from '../../../../node/compat/kubernetes/mount.ts'
import { secretValue } from '../../../../node/compat/kubernetes/store/parts.ts'
import { Store } from '../../../../node/compat/kubernetes/store/store.ts'
import { type Conflict, conflictRoutes } from '../../../../node/features/conflicts/routes.ts'
import { Secrets } from '../../../../node/tasks/secrets/secrets.ts'
import { readBundle } from '../../../../protocol/records/bundle.ts'
import { apiOf, TestBackend } from '../../api/backend.ts'
import { memberNamed, TestCluster } from '../../api/cluster.ts'
import { type Asked, askOf } from '../../api/fixture.ts'
import { TestControllers } from './operators/controllers.ts'

const test = suite('conflicts of Kubernetes objects')
const path = '/api/v1/namespaces/shop'
const mib = 2 ** 20

function noise(seed: string, outputLength: number): string {
  return createHash('shake128', { outputLength }).update(seed).digest('base64')
}

function object(seed: string, bytes: number, more: object = {}): object {
  return { metadata: { name: 'big', labels: { seed } }, data: { a: noise(seed, bytes) }, ...more }
}

/** Two agents with one key file. A change at n1 loses to a later one at n2. */
class Sides {
  readonly cluster = new TestCluster(['n1', 'n2'])
  readonly keyring: { -readonly [Field in keyof Keyring]: Keyring[Field] } = newKeyring()
  readonly failures: unknown[] = []
  readonly n1 = this.#agent('n1')
  readonly n2 = this.#agent('n2')

  static async run(test: (sides: Sides) => Promise<void>): Promise<void> {
    const sides = new Sides()
    try {
      for (const { listen } of [sides.n1, sides.n2]) await listen()
      await sides.n1.ask('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
      await test(sides)
    } finally {
      for (const { api } of [sides.n1, sides.n2]) await api.close()
    }
    assert.equal(sides.failures, [])
  }

  #agent(name: string) {
    const backend = new TestBackend(this.cluster, name, this.keyring)
    const door = kubernetesDoor(backend, (error) => this.failures.push(error))
    const routes = conflictRoutes(backend, door.lostObjects)
    const api = apiOf(backend, { routes, plugins: [door.serve] })
    const store = new Store(backend, [])
    let url = ''
    const listen = async (): Promise<void> => {
      url = (await api.listen('127.0.0.1', 0)).url
    }
    const ask = (method: string, to: string, body?: object, token?: string): Promise<Asked> =>
      askOf(url, method, to, body, token ? { authorization: `Bearer ${token}` } : {})
    return {
      backend,
      api,
      store,
      controllers: new TestControllers(this.cluster, store),
      listen,
      ask,
    }
  }

  /** `lost` is null for a deletion. */
  async race(plural: string, first: object, lost: object | null, won: object | null) {
    const { cluster } = this
    assert.is((await this.n1.ask('POST', `${path}/${plural}`, first)).status, 201)
    cluster.settle()
    cluster.agents.network.partition([memberNamed('n1')], [memberNamed('n2')])
    const isDown = (at: string, other: string): boolean =>
      cluster.view(at).memberState(memberNamed(other)) === 'down'
    cluster.until(() => isDown('n1', 'n2') && isDown('n2', 'n1'), 'both sides notice')
    for (const [side, wanted] of [
      [this.n1, lost],
      [this.n2, won],
    ] as const) {
      const to = `${path}/${plural}/big`
      const { status } = await side.ask(wanted ? 'PUT' : 'DELETE', to, wanted ?? undefined)
      assert.is(status, 200)
      cluster.agents.advance(1000)
    }
  }

  merge(): void {
    this.cluster.agents.network.healAll()
    this.cluster.until(() => this.cluster.agents.areEqual(), 'the replicas are equal')
  }

  heal(): void {
    this.merge()
    this.cluster.agents.advance(10_000)
    this.cluster.settle()
  }

  /** Lets enough time pass for each agent to look for stray parts. */
  async sweep(): Promise<void> {
    this.cluster.agents.advance(11 * 60_000)
    for (const { controllers } of [this.n1, this.n2]) await controllers.run()
    this.cluster.settle()
  }

  async rotate(): Promise<void> {
    const { keyring, cluster } = this
    keyring.former = [...keyring.keys, ...keyring.former]
    keyring.keys = [newClusterKey()]
    const { backend } = this.n2
    const [view, request] = [() => backend.view(), backend.request.bind(backend)]
    const rotation = { number: 1, key: backend.sealer.key, graceUntil: 0, revoked: [] }
    cluster.apply({ type: 'rotate-key', rotation, isLocking: false, copies: null })
    await new Secrets({ keyring, view, request, hasAbsentNodes: () => false }).renewSeals(true)
    cluster.settle()
  }

  async conflicts(): Promise<Conflict[]> {
    return (await this.n2.ask('GET', '/v1/conflicts')).json.items
  }

  async restore(kind: Conflict['kind'], token?: string): Promise<Asked> {
    const { id } = (await this.conflicts()).find((each) => each.kind === kind)!
    const answer = await this.n2.ask('POST', `/v1/conflicts/${id}/restore`, undefined, token)
    this.cluster.settle()
    return answer
  }

  expect(plural: string, seed: string, bytes: number): Promise<void> {
    return this.expectData(plural, seed, noise(seed, bytes))
  }

  /** Both kubectl and the pods get this data. */
  async expectData(plural: string, seed: string, data: string): Promise<void> {
    const { json } = await this.n1.ask('GET', `${path}/${plural}/big`)
    assert.equal(json.metadata.labels, { seed })
    assert.ok(json.data.a === data, 'kubectl shows the data')
    const state = this.n1.store.state()
    const bundle =
      plural === 'secrets'
        ? readBundle('shop/big.secret', (name) => secretValue(state, name) ?? undefined)
        : readBundle('shop/big.configmap', (name) => state.view.variable(name)?.value)
    assert.type(bundle, 'object', `the bundle is ${bundle}`)
    assert.ok((bundle.a.base64 ?? bundle.a) === data, 'pods read the data')
  }
}

for (const [plural, kind, bytes] of [
  ['secrets', 'secret', 100],
  ['secrets', 'secret', 40_000],
  ['secrets', 'document', 300_000],
  ['configmaps', 'variable', 40_000],
  ['configmaps', 'variable', 300_000],
] as const)
  test(`${plural} of ${bytes} bytes are restored as a whole by the conflict of the ${kind}`, () =>
    Sides.run(async (sides) => {
      await sides.race(plural, object('first', bytes), object('lost', bytes), object('won', bytes))
      sides.heal()
      const listed = (await sides.conflicts()).map(({ restorable }) => restorable)
      assert.equal(listed, [true, true])
      assert.is((await sides.restore(kind)).status, 200)
      await sides.expect(plural, 'lost', bytes)
      assert.equal(await sides.conflicts(), [])
    }))

test('the conflict of a large ConfigMap shows its lost data, and that of a Secret shows none', async () => {
  for (const [plural, kind, value] of [
    ['configmaps', 'variable', JSON.stringify({ a: noise('lost', 40_000) })],
    ['secrets', 'secret', undefined],
  ] as const)
    await Sides.run(async (sides) => {
      await sides.race(
        plural,
        object('first', 40_000),
        object('lost', 40_000),
        object('won', 40_000),
      )
      sides.heal()
      const conflicts = await sides.conflicts()
      assert.equal(conflicts.map((each) => each.kind).sort(), ['document', kind])
      for (const each of conflicts) {
        const { status, json } = await sides.n2.ask('GET', `/v1/conflicts/${each.id}`)
        assert.is(status, 200)
        assert.ok(json.value === (each.kind === kind ? value : undefined), each.kind)
      }
    })
})

test('a Secret of 1 MiB is restored after a key rotation and the collection of parts', () =>
  Sides.run(async (sides) => {
    await sides.race('secrets', object('first', mib), object('lost', mib), object('won', mib))
    sides.heal()
    await sides.rotate()
    await sides.sweep()
    await sides.sweep()
    assert.is((await sides.restore('secret')).status, 200)
    sides.keyring.former = []
    sides.keyring.keys = [...sides.keyring.keys]
    await sides.expect('secrets', 'lost', mib)
  }))

test('parts stay if they are swept before their conflict is found, and go after it', () =>
  Sides.run(async (sides) => {
    const bytes = 300_000
    const partCount = (): number => sides.cluster.view().documents('k8s-part:').length
    await sides.race('secrets', object('first', bytes), object('lost', bytes), object('won', bytes))
    const ofOne = partCount()
    sides.cluster.agents.advance(11 * 60_000)
    sides.merge()
    assert.equal(sides.cluster.view().conflicts(), [])
    await sides.n1.controllers.run()
    sides.heal()
    await sides.sweep()
    assert.is(partCount(), 2 * ofOne)
    const [{ id }] = await sides.conflicts()
    assert.is((await sides.n2.ask('DELETE', `/v1/conflicts/${id}`)).status, 200)
    assert.equal(await sides.conflicts(), [])
    await sides.sweep()
    await sides.sweep()
    assert.is(partCount(), ofOne)
    await sides.expect('secrets', 'won', bytes)
  }))

test('a lost change brings a deleted object back, and a lost deletion removes all of it', async () => {
  await Sides.run(async (sides) => {
    await sides.race('secrets', object('first', 40_000), object('lost', 40_000), null)
    sides.heal()
    assert.is((await sides.restore('secret')).status, 200)
    await sides.expect('secrets', 'lost', 40_000)
  })
  await Sides.run(async (sides) => {
    await sides.race('secrets', object('first', 40_000), null, object('won', 40_000))
    sides.heal()
    assert.is((await sides.restore('secret')).status, 200)
    assert.is((await sides.n1.ask('GET', `${path}/secrets/big`)).status, 404)
    assert.equal(sides.cluster.view().secrets(), [])
  })
})

/** The data has three parts, and only the one at this offset differs from that of `object('first', …)`. */
function edited(seed: string, at: number): { metadata: object; data: { a: string } } {
  const a = noise('first', 30_000)
  const data = { a: `${a.slice(0, at)}AAAA${a.slice(at + 4)}` }
  return { metadata: { name: 'big', labels: { seed } }, data }
}

const relabelled = { ...edited('won', 0), data: { a: noise('first', 30_000) } }

for (const [what, lost, won] of [
  ['edits of different parts', edited('lost', 0), edited('won', 30_000)],
  ['an edit and a label', edited('lost', 0), relabelled],
  ['a deletion and a label', null, relabelled],
] as const)
  for (const plural of ['secrets', 'configmaps'])
    test(`after ${what} of ${plural}, pods read the object that won`, () =>
      Sides.run(async (sides) => {
        await sides.race(plural, object('first', 30_000), lost, won)
        sides.heal()
        const before = (await sides.conflicts()).length
        await sides.sweep()
        await sides.sweep()
        await sides.expectData(plural, 'won', won.data.a)
        sides.cluster.agents.advance(10_000)
        assert.is((await sides.conflicts()).length, before)
      }))

const hindrances: { readonly [code: string]: (sides: Sides) => Promise<void> } = {
  async 'key-missing'(sides) {
    sides.keyring.keys = [newClusterKey()]
  },
  async 'parts-missing'({ cluster }) {
    const documents = cluster
      .view()
      .documents('k8s-part:')
      .filter(({ author }) => author === memberNamed('n1'))
      .map(({ name }) => ({ name, body: null }))
    cluster.apply({ type: 'write-together', documents, steps: [], copies: null })
  },
  async refused({ n2 }) {
    await n2.ask('PUT', `${path}/secrets/big`, object('won', 10, { immutable: true }))
  },
}

for (const [code, hinder] of Object.entries(hindrances))
  test(`a conflict says ${code} beforehand, and its restore changes nothing`, () =>
    Sides.run(async (sides) => {
      await sides.race('secrets', object('first', 10), object('lost', 300_000), object('won', 10))
      sides.heal()
      await hinder(sides)
      const listed = (await sides.conflicts()).map((each) => [each.restorable, each.obstacle?.code])
      assert.equal(listed, Array(2).fill([false, code]))
      const before = sides.cluster.view().secret('shop/big.secret')
      assert.is((await sides.restore('secret')).status, 422)
      assert.equal(sides.cluster.view().secret('shop/big.secret'), before)
    }))

test('the first value of a bundle is not restored without its parts', () =>
  Sides.run(async (sides) => {
    const { cluster } = sides
    const set = (at: string, value: string) =>
      cluster.request(
        { type: 'set-variables', changes: { 'a.configmap': value }, copies: null },
        at,
      )
    cluster.agents.network.partition([memberNamed('n1')], [memberNamed('n2')])
    set('n1', 'parts 20 0123456789abcdef 0123abcd')
    set('n2', '{}')
    sides.heal()
    assert.is((await sides.conflicts())[0]!.obstacle?.code, 'parts-missing')
    assert.is((await sides.restore('variable')).status, 422)
  }))

test('a restore needs the right to write the object', () =>
  Sides.run(async (sides) => {
    await sides.race('secrets', object('first', 10), object('lost', 10), object('won', 10))
    sides.heal()
    const tokenFor = (role: 'read' | 'submit', folder: string): string => {
      const { id, token, digest } = newAccessToken()
      const grant = { name: role, role, folders: [folder], hostAccess: false }
      const rest = { parent: null, ttlMs: 3_600_000, copies: null }
      sides.cluster.apply({ type: 'create-access-token', id, digest, grant, ...rest })
      return token
    }
    assert.is((await sides.restore('secret', tokenFor('read', 'shop'))).status, 403)
    assert.is((await sides.restore('secret', tokenFor('submit', 'lab'))).status, 404)
    assert.is((await sides.restore('secret', tokenFor('submit', 'shop'))).status, 200)
    await sides.expect('secrets', 'lost', 10)
  }))

test.run()
