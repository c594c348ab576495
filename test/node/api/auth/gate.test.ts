/** What the gate decides by the address and the time, and the limits on rates and on the audit log. */
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newAccessToken } from '../../../../node/api/auth/access-tokens.ts'
import { AuditLog } from '../../../../node/api/auth/audit-log.ts'
import { Gate, type GateOptions } from '../../../../node/api/auth/gate.ts'
import { Buckets, Guesses } from '../../../../node/api/auth/rates.ts'
import { accessLimits } from '../../../../node/base/limits.ts'
import { accessTokenRules } from '../../../../protocol/commands/access-token.ts'
import type { AccessRole } from '../../../../protocol/records/access-token.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'
import { problemAt, statusAt } from './asking.ts'

const gates = suite('the gate')
const hour = 3_600_000

/** The gate is that of `b`, and tokens are made at `a`. */
function world(options: GateOptions = {}, tokens: string[] | undefined = ['owner']) {
  const agents = new Agents({ seed: 1 })
  for (const member of ['a', 'b']) agents.start(member)
  agents.advance(20_000)
  const view = () => agents.core('b').view()
  const gate = new Gate({ tokens, localToken: 'local', jobOfTask: () => undefined, view }, options)
  const make = (role: AccessRole, ttlMs = hour, parent: string | null = null) => {
    const { id, token, digest } = newAccessToken()
    const grant = { name: role, role, folders: null, hostAccess: false }
    agents.ask('a', { type: 'create-access-token', id, digest, grant, parent, ttlMs, copies: null })
    agents.advance(3000)
    return { id, token }
  }
  return { agents, gate, make }
}

gates('a token ends at its time, and with the one that has made it', () => {
  const { agents, gate, make } = world()
  const [brief, admin] = [make('admin', 20_000), make('admin')]
  const all = [brief, make('read', hour, brief.id), admin, make('read', hour, admin.id)]
  const statuses = () => all.map(({ token }) => statusAt(gate, { token }))
  assert.equal(statuses(), [200, 200, 200, 200])
  agents.advance(20_000)
  assert.equal(statuses(), [401, 401, 200, 200])
  agents.ask('a', { type: 'revoke-access-token', id: admin.id, copies: null })
  agents.advance(3000)
  assert.equal(statuses(), [401, 401, 401, 401])
})

gates('the tokens that tokens have made leave room for root', () => {
  const kept = new Map<string, object>()
  const keyOf = (i: number) => kinds.accessToken.key(i.toString(16).padStart(12, '0'))
  const grant = { name: 'a', role: 'read', folders: null, hostAccess: false } as const
  const { id, digest } = newAccessToken()
  for (let i = 0; i < 3072; i++)
    kept.set(keyOf(i), {
      body: { ...grant, digest, parent: `${i}`.padStart(12, 'f'), isRevoked: true, expiresAt: 1 },
    })
  const facts = {
    stamp: () => 1,
    keys: () => [...kept.keys()],
    record: (key: string) => kept.get(key),
  }
  const isMade = (parent: string | null) =>
    'writes' in
    accessTokenRules['create-access-token'].decide(
      { type: 'create-access-token', id, digest, grant, parent, ttlMs: hour, copies: null },
      facts as never,
    )
  assert.equal([isMade('0123456789ab'), isMade(null)], [false, true])
})

gates('where no token is needed, one that has a role still has only that role', () => {
  const { agents, make } = world()
  const view = () => agents.core('b').view()
  const gate = new Gate({ tokens: undefined, jobOfTask: () => undefined, view })
  const { token } = make('read', 10_000)
  const need = { role: 'submit', subject: 'own' } as const
  assert.is(statusAt(gate, { need, token: 'none' }), 200)
  assert.is(statusAt(gate, { need, token }), 403)
  assert.is(statusAt(gate, { need, token: token.slice(0, -1) }), 401)
  agents.advance(10_000)
  assert.is(statusAt(gate, { need, token }), 401)
})

gates('a route that does not say what it needs is only for admins', () => {
  const { gate, make } = world()
  assert.is(statusAt(gate, { need: null, token: make('operate').token }), 403)
  assert.is(statusAt(gate, { need: null, token: make('admin').token }), 200)
})

gates('other machines need TLS as the operator has said', () => {
  const expected = { auto: [403, 200], required: [403, 403], optional: [200, 200] }
  for (const tls of ['auto', 'required', 'optional'] as const) {
    const { gate, make } = world({ tls })
    const tokens = [make('read').token, 'owner']
    const statuses = (from: string, isEncrypted = false) =>
      tokens.map((token) => statusAt(gate, { token, from, isEncrypted }))
    assert.equal(statuses('10.0.0.2'), expected[tls], tls)
    assert.equal(statuses('10.0.0.2', true), [200, 200])
    for (const own of ['10.0.0.1', '::1', '::ffff:127.0.0.1'])
      assert.equal(statuses(own), [200, 200])
  }
})

gates('a token without TLS has a cause, and the sentence that released consoles match', () => {
  const { gate, make } = world()
  const problem = problemAt(gate, { token: make('read').token, from: '10.0.0.2' })!
  assert.equal(problem.cause, { code: 'token-exposed' })
  assert.match(problem.message, /^everybody on the network/)
})

gates(
  'a guesser learns nothing once he is over his limit, and locks out nobody who is at work',
  () => {
    const guesses = new Guesses()
    const { burst } = accessLimits.guesses
    guesses.note('here', 'in use', true, 0)
    for (let i = 0; i < 100; i++) guesses.note('here', 'one wrong token', false, 0)
    for (let i = 1; i < burst; i++) {
      assert.not(guesses.isOneTooMany('here', `guess ${i}`, 0))
      guesses.note('here', `guess ${i}`, false, 0)
    }
    assert.ok(guesses.isOneTooMany('here', 'any new token', 999))
    assert.not(guesses.isOneTooMany('here', 'any new token', 1000))
    assert.not(guesses.isOneTooMany('here', 'in use', 0))
    assert.not(guesses.isOneTooMany('there', 'any new token', 0))
  },
)

gates('a token that writes without a pause is slowed down, and others are not', () => {
  const { gate, make } = world()
  const [busy, calm] = [make('submit').token, make('submit').token]
  const write = (token: string) => statusAt(gate, { method: 'POST', token })
  let taken = 0
  while (write(busy) === 200) taken++
  assert.ok(taken >= accessLimits.auditedRequests.burst)
  assert.equal([write(calm), write('owner'), statusAt(gate, { token: busy })], [200, 200, 200])
})

gates('a bucket never gives more than its burst and its rate', async () => {
  const pauses = fc.array(fc.nat(300), { maxLength: 200 })
  const law = fc.property(pauses, (all) => {
    const buckets = new Buckets({ perSecond: 5, burst: 3 })
    let [now, taken] = [0, 0]
    for (const pause of all) {
      now += pause
      const isTaken = buckets.take('key', now)
      if (pause >= 200) assert.ok(isTaken)
      if (isTaken) taken++
      assert.ok(taken <= 3 + (5 * now) / 1000)
    }
  })
  await fc.assert(law)
})

gates('the audit log is bounded, keeps the newest, and goes on after a restart', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-audit-'))
  const entry = {
    who: 'a',
    from: '',
    method: 'PUT',
    path: '/'.repeat(9999),
    names: [],
    status: 200,
  }
  const errors: unknown[] = []
  const open = () => new AuditLog(directory, (error) => errors.push(error), 4000)
  const logs = [open(), open()]
  for (let at = 0; at < 100; at++) {
    const log = logs[at < 50 ? 0 : 1]!
    log.add({ ...entry, at })
    await log.flushed()
  }
  const kept = (await open().read(() => true, 1000)).map(({ at }) => at)
  assert.equal(kept.slice(-7), [93, 94, 95, 96, 97, 98, 99])
  const even = await open().read(({ at }) => at % 2 === 0, 2)
  assert.equal(
    even.map(({ at }) => at),
    [96, 98],
  )
  const sizes = readdirSync(directory).map((file) => statSync(join(directory, file)).size)
  assert.ok(sizes.length === 2 && sizes.every((size) => size < 5000))
  rmSync(directory, { recursive: true })
  for (const at of [100, 101]) logs[1]!.add({ ...entry, at })
  await logs[1]!.flushed()
  assert.is(errors.length, 1)
})

gates.run()
