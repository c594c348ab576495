/** An acknowledged change that loses a merge is reported at every agent, and can be restored. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newAccessToken } from '../../../node/api/auth/access-tokens.ts'
import { seesEvent } from '../../../node/api/auth/visible.ts'
import { newClusterKey } from '../../../node/cluster/identity/cluster-key.ts'
import { newKeyring } from '../../../node/cluster/identity/keyring.ts'
import { conflictRoutes } from '../../../node/features/conflicts/routes.ts'
import { Sealer } from '../../../node/tasks/secrets/sealer.ts'
import { limits } from '../../../protocol/base/limits.ts'
import type { WriteLost } from '../../../protocol/contract/conflict.ts'
import type { Command } from '../../../protocol/contract/request.ts'
import type { AccessRole } from '../../../protocol/records/access-token.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { TestBackend } from './backend.ts'
import { memberNamed, nameOf, TestCluster } from './cluster.ts'
import { serve } from './fixture.ts'

const conflicts = suite('conflicts')
const names = ['n1', 'n2', 'n3']
const write = { copies: null } as const
const guarded = { copies: null, ifMatch: null } as const

const keyring = newKeyring()
const sealer = new Sealer(keyring)

type Change = (value: number) => Command

const edit: Change = (value) => {
  const tasks = [{ name: 'main', process: { command: ['serve', String(value)] } }]
  return { type: 'submit-job', spec: { id: 'shop/web', tasks }, mode: 'upsert', ...guarded }
}
const remove: Command = { type: 'delete-job', job: 'shop/web', ...guarded }
const scale: Change = (value) => ({ type: 'scale-job', job: 'shop/web', count: value, ...guarded })
const variable: Change = (value) => ({
  type: 'set-variables',
  changes: { 'shop/limit': String(value) },
  ...write,
})
const secret: Change = (value) => ({
  type: 'set-secret',
  name: 'shop/db',
  sealed: sealer.seal('shop/db', `clear-${value}`),
  valueId: String(value),
  mode: 'upsert',
  ...guarded,
})
const quota: Change = (value) => ({
  type: 'set-quota',
  folder: 'shop',
  quota: { limit: { cpu: 10_000 + value } },
  ...write,
})
const document = (value: number, isRewording = false): Command => ({
  type: 'write-together',
  documents: [{ name: 'k8s:map', body: { text: String(value) } }],
  steps: [],
  isRewording,
  ...write,
})
const member = memberNamed('n2')
const drain: Change = (value) => ({
  type: 'drain-node',
  member,
  draining: true,
  deadlineMs: 60_000 * value,
  ...write,
})
const labels: Change = (value) => ({
  type: 'label-node',
  member,
  labels: { rack: String(value) },
  ...write,
})
const pause = (paused: boolean): Command => ({
  type: 'pause-job',
  job: 'shop/web',
  paused,
  ...guarded,
})
const changes = { job: edit, count: scale, variable, secret, quota, document, drain, labels }

class Scene {
  readonly cluster = new TestCluster(names)
  readonly events = new Map<string, WriteLost[]>(names.map((name) => [name, []]))
  readonly running = new Set(names)

  constructor() {
    for (const name of names) this.listen(name)
  }

  listen(name: string): void {
    this.cluster.notificationsOf(name).subscribe(({ notification }) => {
      if (notification.type === 'write-lost') this.events.get(name)!.push(notification)
    })
  }

  must(name: string, command: Command): void {
    const reply = this.cluster.request(command, name)
    assert.ok(reply.ok, JSON.stringify(reply))
  }

  /** Makes 50 changes, each at the next of the nodes once that has the one before. */
  series(at: readonly string[], change: Change): void {
    const { cluster } = this
    for (let i = 0; i < 50; i++) {
      this.must(at[i % at.length]!, change(i + 10))
      const digests = () => new Set(at.map((name) => cluster.view(name).digest()))
      cluster.until(() => digests().size === 1, 'the side agrees')
    }
  }

  /** Cuts one node off. */
  cut(alone = 'n3'): void {
    const { cluster } = this
    const others = names.filter((name) => name !== alone)
    cluster.agents.network.partition(others.map(memberNamed), [memberNamed(alone)])
    const isDown = (at: string, other: string) =>
      cluster.view(at).memberState(memberNamed(other)) === 'down'
    cluster.until(
      () => others.every((name) => isDown(name, alone) && isDown(alone, name)),
      'both sides notice',
    )
  }

  kill(name: string): void {
    this.cluster.agents.kill(memberNamed(name))
    this.running.delete(name)
  }

  heal(): void {
    this.cluster.agents.network.healAll()
    this.quiet()
  }

  /** Lets virtual time pass beyond all delays of the detection. */
  quiet(): void {
    const { agents } = this.cluster
    this.cluster.until(() => agents.areEqual(), 'the replicas are equal')
    agents.advance(this.running.size < names.length ? 80_000 : 10_000)
    this.cluster.until(() => agents.areEqual(), 'the replicas are equal again')
  }

  /** Every agent lists these conflicts, and has emitted one event for each. */
  expect(...expected: string[]): void {
    for (const name of this.running) {
      const listed = this.cluster.view(name).conflicts()
      const words = listed.map(
        ({ kind, loser, winner }) =>
          `${kind} ${loser.change} at ${nameOf(loser.member)} < ${nameOf(winner.member)}`,
      )
      assert.equal(words, expected)
      const emitted = this.events.get(name)!.map(({ conflict }) => conflict)
      assert.equal(emitted.sort(), listed.map(({ id }) => id).sort())
    }
  }

  restore(): void {
    const { restoration, dismissal } = this.cluster.view().conflicts()[0]!
    const steps = [restoration!, dismissal]
    this.must('n2', { type: 'write-together', documents: [], steps, ...write })
    this.quiet()
    for (const name of this.running) assert.equal(this.cluster.view(name).conflicts(), [])
  }
}

function sceneWith(...commands: Command[]): Scene {
  const scene = new Scene()
  for (const command of commands) scene.cluster.apply(command)
  return scene
}

/** The first command loses at n3, and the second wins at n1. */
function race(scene: Scene, loser: Command, winner: Command): Scene {
  scene.cut()
  scene.must('n3', loser)
  scene.must('n1', winner)
  scene.heal()
  return scene
}

for (const [kind, change] of Object.entries<Change>(changes)) {
  conflicts(`${kind}: one change loses to another`, () => {
    const scene = race(sceneWith(edit(0), change(2)), change(3), change(4))
    scene.expect(`${kind} set at n3 < n1`)
    if (kind === 'document') assert.is(scene.cluster.view().conflicts()[0]!.restoration, undefined)
    else scene.restore()
  })

  conflicts(`${kind}: 50 changes lose to one`, () => {
    const scene = sceneWith(edit(0), change(2))
    scene.cut()
    scene.series(['n1', 'n2'], change)
    scene.must('n3', change(3))
    scene.heal()
    scene.expect(`${kind} set at n2 < n3`)
  })

  conflicts(`${kind}: one change loses to 50, after a restart of its author`, () => {
    const scene = sceneWith(edit(0), change(2))
    scene.cut()
    scene.must('n3', change(3))
    scene.cluster.agents.kill(memberNamed('n3'))
    scene.cluster.agents.start(memberNamed('n3'))
    scene.series(['n1', 'n2'], change)
    scene.heal()
    scene.expect(`${kind} set at n3 < n2`)
  })

  conflicts(`${kind}: a node that is 50 versions behind reports nothing`, () => {
    const scene = sceneWith(edit(0))
    scene.must('n3', change(2))
    scene.quiet()
    scene.cut()
    scene.series(['n1', 'n2'], change)
    scene.heal()
    scene.expect()
  })

  for (const isSeries of [false, true])
    conflicts(`${kind}: the change of a node that is gone loses to ${isSeries ? 50 : 1}`, () => {
      const scene = abandoned(sceneWith(edit(0), change(2)), change(3))
      if (isSeries) scene.series(['n1'], change)
      else scene.must('n1', change(4))
      scene.heal()
      scene.expect(`${kind} set at n3 < n1`)
      if (kind !== 'document') scene.restore()
    })

  conflicts(`${kind}: in a three-way split, a change that was replaced is no conflict`, () => {
    const scene = splitInThree(change, 'n1')
    scene.heal()
    scene.expect(`${kind} set at n1 < n2`)
  })
}

/** n2 replaces the change of n3, and n1 skips it. Then all nodes except `last` merge. */
function splitInThree(change: Change, last: string): Scene {
  const scene = sceneWith(edit(0), change(2))
  const { cluster } = scene
  scene.cut('n1')
  scene.must('n3', change(3))
  scene.cut('n3')
  scene.must('n1', change(4))
  cluster.agents.advance(10)
  scene.series(['n2'], change)
  cluster.agents.network.healAll()
  scene.cut(last)
  const [a, b] = names.filter((name) => name !== last)
  cluster.until(() => cluster.view(a).digest() === cluster.view(b).digest(), 'two sides merge')
  cluster.agents.advance(10_000)
  return scene
}

conflicts('a conflict of two sides is withdrawn if the third has replaced the change', () => {
  const scene = splitInThree(variable, 'n2')
  const losers = (at: string) =>
    scene.cluster
      .view(at)
      .conflicts()
      .map(({ loser }) => nameOf(loser.member))
  assert.equal(losers('n1'), ['n3'])
  scene.heal()
  for (const name of names) assert.equal(losers(name), ['n1'])
})

conflicts('a change that two sides have reported is listed and dismissed once', () => {
  const scene = abandoned(sceneWith(variable(1)), variable(2))
  const { cluster } = scene
  scene.must('n1', variable(3))
  cluster.agents.start(memberNamed('n3'))
  cluster.agents.network.healAll()
  const hasMerged = (name: string) => cluster.view(name).variable('shop/limit')!.value === '3'
  for (let i = 0; i < 10_000 && !names.every(hasMerged); i++) cluster.agents.advance(10)
  scene.cut()
  cluster.agents.advance(80_000)
  scene.heal()
  const records = [...cluster.view().records()].filter(({ key }) => kinds.conflict.isKindOf(key))
  assert.ok(records.length > 1)
  scene.expect('variable set at n3 < n1')
  scene.restore()
})

/** n3 acknowledges the command and fails. n2 has a copy, and n1 is cut off. */
function abandoned(scene: Scene, command: Command): Scene {
  scene.cut('n1')
  scene.must('n3', command)
  scene.kill('n3')
  return scene
}

for (const [kind, command] of Object.entries({ count: scale(3), pause: pause(true) })) {
  conflicts(`${kind}: a change loses to an earlier or later deletion of its job`, () => {
    race(sceneWith(edit(0)), command, remove).expect(`${kind} set at n3 < n1`)
    race(sceneWith(edit(0)), remove, command).expect(`${kind} set at n1 < n3`)
    race(sceneWith(edit(0), scale(2)), remove, command).expect(`${kind} set at n1 < n3`)
    const scene = abandoned(sceneWith(edit(0)), command)
    scene.must('n1', remove)
    scene.heal()
    scene.expect(`${kind} set at n3 < n1`)
    assert.is(scene.cluster.view().conflicts()[0]!.restoration, undefined)
    scene.cluster.apply(edit(0))
    scene.restore()
  })

  conflicts(`${kind}: a deletion that has seen the change is no conflict`, () => {
    const scene = sceneWith(edit(0), command)
    scene.cut('n1')
    scene.must('n3', remove)
    scene.heal()
    scene.expect()
  })
}

conflicts('a lost drain, cordon or end of a drain is restored', () => {
  const cordon = (cordoned: boolean): Command => ({
    type: 'cordon-node',
    member,
    cordoned,
    ...write,
  })
  const drainOf = ({ cluster }: Scene) =>
    [...cluster.view().records()].find(({ key }) => kinds.drain.isKindOf(key))!.body
  for (const command of [drain(1), cordon(true), cordon(false)]) {
    const scene = race(sceneWith(), command, drain(2))
    scene.restore()
    assert.equal(drainOf(scene), drainOf(sceneWith(command)))
  }
})

conflicts('a node that returns does not report its restored change again', () => {
  const scene = abandoned(sceneWith(variable(1)), variable(2))
  scene.must('n1', variable(3))
  scene.heal()
  scene.restore()
  scene.must('n1', variable(4))
  scene.cluster.agents.start(memberNamed('n3'))
  scene.quiet()
  assert.equal(scene.cluster.view().conflicts(), [])
  assert.is(scene.events.get('n1')!.length, 1)
})

conflicts('a rewording or a replaced change of a node that is gone is no conflict', () => {
  const reworded = sceneWith()
  reworded.must('n3', document(1))
  reworded.quiet()
  abandoned(reworded, document(2, true))
  reworded.must('n1', document(3))
  reworded.heal()
  reworded.expect()
  const behind = sceneWith(secret(1))
  behind.cut('n2')
  behind.kill('n1')
  behind.series(['n3'], secret)
  behind.heal()
  behind.expect()
})

conflicts('a lost edit is called lost, and its restoration keeps the count', () => {
  const scene = race(sceneWith(edit(0), scale(2)), edit(1), edit(2))
  const view = scene.cluster.view()
  const states = view.deployments('shop/web').map(({ state }) => state)
  assert.equal(states.slice(1), ['lost', 'successful'])
  scene.restore()
  const { spec, count } = scene.cluster.view().job('shop/web')!
  assert.equal(spec.tasks[0]!.process!.command, ['serve', '1'])
  assert.is(count, 2)
})

conflicts('one of two creations loses', () => {
  race(sceneWith(), edit(1), edit(2)).expect('job set at n3 < n1')
})

conflicts('an edit loses to a deletion', () => {
  const scene = race(sceneWith(edit(0)), edit(1), remove)
  scene.expect('job set at n3 < n1')
  scene.restore()
  assert.ok(scene.cluster.view().job('shop/web'))
})

conflicts('a deletion loses, so that the job is back', () => {
  const scene = race(sceneWith(edit(0), scale(2)), remove, edit(1))
  scene.expect('job deleted at n3 < n1')
  scene.restore()
  assert.is(scene.cluster.view().job('shop/web'), undefined)
})

conflicts('each increment that loses in a healthy cluster is reported', () => {
  const scene = sceneWith(variable(0))
  const { agents } = scene.cluster
  for (let round = 1; round <= 10; round++) {
    for (const [i, name] of names.entries()) agents.ask(memberNamed(name), variable(10 * round + i))
    agents.advance(10)
    scene.cluster.until(() => agents.areEqual(), 'the replicas are equal')
  }
  scene.quiet()
  for (const name of names) assert.is(scene.events.get(name)!.length, 20)
})

conflicts('equal changes and rewordings are no conflict', () => {
  race(sceneWith(edit(0)), edit(1), edit(1)).expect()
  race(sceneWith(edit(0)), remove, remove).expect()
  race(sceneWith(document(1)), document(2, true), document(3)).expect()
  race(sceneWith(document(1)), document(2, true), document(3, true)).expect()
})

conflicts('a change that was reworded before it lost is reported', () => {
  const scene = sceneWith(document(1))
  scene.cut()
  scene.must('n3', document(2))
  scene.must('n3', document(3, true))
  scene.must('n1', document(4))
  scene.heal()
  scene.expect('document set at n3 < n1')
})

conflicts('many conflicts all give events, and their records are bounded', () => {
  const scene = sceneWith()
  scene.cut()
  for (const name of ['n3', 'n1'])
    for (let i = 0; i < 300; i++)
      scene.must(name, {
        type: 'set-variables',
        changes: { [`v${i}`]: name.repeat(5000) },
        ...write,
      })
  scene.heal()
  for (const name of names) assert.is(scene.events.get(name)!.length, 300)
  const listed = scene.cluster.view().conflicts()
  assert.is(listed.length, limits.conflictSlots)
  const kept = listed.filter(({ restoration }) => restoration !== undefined).length
  assert.ok(kept > 0 && kept * 10_000 <= limits.conflictBytes)
})

conflicts('a conflict expires after a day', () => {
  const scene = race(sceneWith(), variable(1), variable(2))
  const { agents } = scene.cluster
  scene.expect('variable set at n3 < n1')
  for (const name of names) agents.setClock(memberNamed(name), agents.config.tombstoneTtlMs)
  const isGone = (name: string) =>
    ![...scene.cluster.view(name).records()].some(({ key }) => kinds.conflict.isKindOf(key))
  scene.cluster.until(() => names.every(isGone), 'the record is gone', 1000)
  assert.equal(scene.cluster.view().conflicts(), [])
})

conflicts('the API lists, restores and dismisses, and never shows a secret', async () => {
  const lost = secret(1)
  const scene = race(race(sceneWith(), variable(1), variable(2)), lost, secret(2))
  const routes = conflictRoutes(new TestBackend(scene.cluster, 'n1', keyring))
  const api = await serve(scene.cluster, 'n1', { routes })
  const listed = await api.ask('GET', '/v1/conflicts')
  const [ofSecret, ofVariable] = listed.json.items
  assert.not.match(listed.text, 'clear-1')
  assert.not.match(listed.text, lost.sealed.text)
  assert.equal([ofVariable.value, ofVariable.node, ofVariable.winnerNode], ['1', 'n3', 'n1'])
  assert.equal((await api.ask('GET', '/v1/conflicts?job=web')).json.items, [])
  assert.is((await api.ask('POST', `/v1/conflicts/${ofSecret.id}/restore`)).status, 200)
  assert.is(sealer.open('shop/db', scene.cluster.view().secret('shop/db')!.sealed), 'clear-1')
  assert.is((await api.ask('DELETE', `/v1/conflicts/${ofVariable.id}`)).status, 200)
  assert.is((await api.ask('DELETE', `/v1/conflicts/${ofVariable.id}`)).status, 404)
  assert.is(scene.cluster.view().variable('shop/limit')!.value, '2')
  await api.close()
  assert.equal(api.failures, [])
})

conflicts('a secret is restored under the current key, if a former one opens it', async () => {
  const { cluster } = race(sceneWith(), secret(1), secret(2))
  const rotated = { ...keyring, keys: [newClusterKey()] as const }
  const current = new Sealer(rotated)
  const rotation = { number: 1, key: current.key, graceUntil: 0, revoked: [] }
  cluster.apply({ type: 'rotate-key', rotation, isLocking: false, ...write })
  const restoreWith = async (former: readonly Uint8Array[]) => {
    const routes = conflictRoutes(new TestBackend(cluster, 'n1', { ...rotated, former }))
    const api = await serve(cluster, 'n1', { routes })
    const [{ id, obstacle }] = (await api.ask('GET', '/v1/conflicts')).json.items
    const { status } = await api.ask('POST', `/v1/conflicts/${id}/restore`)
    await api.close()
    return [obstacle?.code, status]
  }
  assert.equal(await restoreWith([]), ['key-missing', 422])
  assert.equal(await restoreWith(keyring.keys), [undefined, 200])
  assert.is(current.open('shop/db', cluster.view().secret('shop/db')!.sealed), 'clear-1')
})

conflicts('a restore that the core would refuse is not offered', async () => {
  const deletion: Command = { type: 'delete-secret', name: 'shop/db', ...guarded }
  const scene = race(sceneWith(secret(1)), deletion, secret(2))
  scene.cluster.apply(deletion)
  const { api, as } = await serveWithTokens(scene)
  const [{ restorable, obstacle }] = (await as('read')('GET', '/v1/conflicts')).json.items
  await api.close()
  assert.equal([restorable, obstacle.code], [false, 'refused'])
})

conflicts('a token with folders sees only the conflicts in them', () => {
  const scene = race(race(sceneWith(), quota(1), quota(2)), document(1), document(2))
  const seenFrom = (folder: string) =>
    scene.events
      .get('n1')!
      .filter((event) =>
        seesEvent({ role: 'read', folders: [folder], hostAccess: false }, { ...event }),
      )
      .map(({ kind }) => kind)
  assert.equal(seenFrom('shop'), ['quota'])
  assert.equal(seenFrom('lab'), [])
})

async function serveWithTokens({ cluster }: Scene) {
  const routes = conflictRoutes(new TestBackend(cluster, 'n1', keyring))
  const api = await serve(cluster, 'n1', { routes }, 'owner')
  const as = (role: AccessRole, folders: string[] | null = null, hostAccess = false) => {
    const { id, token, digest } = newAccessToken()
    const grant = { name: role, role, folders, hostAccess }
    cluster.apply({
      type: 'create-access-token',
      id,
      digest,
      grant,
      parent: null,
      ttlMs: 3_600_000,
      ...write,
    })
    return (method: string, path: string) =>
      api.ask(method, path, undefined, { authorization: `Bearer ${token}` })
  }
  return { api, as, path: `/v1/conflicts/${cluster.view().conflicts()[0]!.id}` }
}

conflicts('a token with folders sees the names of the nodes', async () => {
  const { api, as } = await serveWithTokens(race(sceneWith(), quota(1), quota(2)))
  try {
    const [{ node, winnerNode }] = (await as('read', ['shop'])('GET', '/v1/conflicts')).json.items
    assert.match(`${node} ${winnerNode}`, /^n\d n\d$/)
  } finally {
    await api.close()
  }
})

/** The kind, the highest role that is refused, the lowest that is allowed, and the answer to an admin of `shop`. */
const rights = [
  ['count', 'read', 'submit', 200],
  ['variable', 'read', 'submit', 200],
  ['secret', 'read', 'submit', 200],
  ['quota', 'operate', 'admin', 403],
  ['drain', 'submit', 'operate', 404],
  ['labels', 'submit', 'operate', 404],
] as const

for (const [kind, refused, allowed, inFolder] of rights)
  for (const [method, end] of [
    ['POST', '/restore'],
    ['DELETE', ''],
  ] as const)
    conflicts(`${kind}: ${method} needs the rights of the change itself`, async () => {
      const scene = race(sceneWith(edit(0)), changes[kind](2), changes[kind](3))
      const { api, as, path } = await serveWithTokens(scene)
      try {
        const listed = async (folders: string[] | null): Promise<number> =>
          (await as('read', folders)('GET', '/v1/conflicts')).json.items.length
        assert.equal([await listed(null), await listed(['lab'])], [1, 0])
        assert.is((await api.ask('GET', '/v1/conflicts')).status, 401)
        assert.is((await api.ask(method, path + end)).status, 401)
        assert.is((await as(refused)(method, path + end)).status, 403)
        assert.is((await as('admin', ['lab'])(method, path + end)).status, 404)
        if (inFolder !== 200)
          assert.is((await as('admin', ['shop'])(method, path + end)).status, inFolder)
        assert.is(await listed(null), 1)
        assert.is(
          (await as(allowed, inFolder === 200 ? ['shop'] : null)(method, path + end)).status,
          200,
        )
        assert.is(await listed(null), 0)
      } finally {
        await api.close()
      }
    })

conflicts('a token restores only a job that it may submit', async () => {
  const { api, as, path } = await serveWithTokens(race(sceneWith(), edit(1), edit(2)))
  const refused = await as('submit', ['shop'])('POST', `${path}/restore`)
  const allowed = await as('submit', ['shop'], true)('POST', `${path}/restore`)
  await api.close()
  assert.equal([refused.status, allowed.status], [403, 200])
})

conflicts.run()
