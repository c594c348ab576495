/** What others did, told once it is known here: jobs, conflicts, allocations; no history. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stampsPerMs } from '../../../../protocol/base/id.ts'
import type { Value } from '../../../../protocol/base/value.ts'
import { notificationsOf } from '../../../../protocol/placement/state/change-notifications.ts'
import type { PlacementContext, Written } from '../../../../protocol/placement/state/context.ts'
import { DocumentNotifications } from '../../../../protocol/placement/state/document-notifications.ts'
import { Inventory } from '../../../../protocol/placement/state/inventory.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { spec, task } from '../../worlds/machine.ts'

const news = suite('placement/news')
const since = 1000

class Follower {
  readonly #kept = new Map<string, Written[]>()
  #counter = 0
  readonly context = {
    self: 'me',
    read: (key: string) => this.#kept.get(key)?.[0],
    versions: (key: string) => this.#kept.get(key) ?? [],
  } as unknown as PlacementContext
  readonly inventory = new Inventory(this.context)

  /** Newest first where `wins`; the write saw the one that was newest, unless it is concurrent. */
  put(
    key: string,
    body: unknown,
    author: string,
    how: { at?: number; sees?: boolean; missed?: number } = {},
  ) {
    const { at = since, sees = true, missed = 0 } = how
    const kept = this.#kept.get(key) ?? []
    const replaces = sees ? (kept[missed] ?? null) : null
    const counter = ++this.#counter
    const stamp = at * stampsPerMs
    this.#kept.set(key, [{ author, counter, stamp, replaces, body: body as Value }, ...kept])
    return this
  }

  told(...keys: string[]): string[] {
    const change = this.inventory.refresh(keys)
    return notificationsOf(change, { context: this.context, inventory: this.inventory, since }).map(
      (each) => {
        if (each.type === 'job-changed') return `${each.job} ${each.change} by ${each.member}`
        if (each.type === 'job-conflict') return `${each.winner} won over ${each.loser}`
        if (each.type !== 'allocation-changed') return each.type
        return `${each.allocation} ${each.state}${each.healthy ? '+' : ''} on ${each.member}`
      },
    )
  }
}

const web = (generation: number, change = {}) => ({ generation, spec: { ...spec(), ...change } })
const [specKey, countKey] = ['job/web/spec', 'job/web/count']

function allocation(state: string, healthy: boolean): object {
  return {
    ...{ id: 'web.0.00000001', job: 'web', slot: 0, version: '1-a', specHash: '', state, healthy },
    ...{ resources: { cpu: 1, memory: 1, disk: 0, gpu: 0 }, ports: {}, tasks: [] },
    ...{ createdStamp: 1, runningSince: null, reason: null, failures: 0 },
  }
}

news('a job of others: submitted, scaled, updated, deleted', () => {
  const follower = new Follower()
  follower.put(specKey, web(1), 'a').put(countKey, { count: 3 }, 'a')
  assert.equal(follower.told(specKey, countKey), ['web submitted by a'])
  follower.put(countKey, { count: 5 }, 'b')
  assert.equal(follower.told(countKey), ['web scaled by b'])
  follower.put(specKey, web(2, { priority: 7 }), 'b')
  assert.equal(follower.told(specKey), ['web updated by b'])
  follower.put(specKey, null, 'c').put(countKey, null, 'c')
  assert.equal(follower.told(specKey, countKey), ['web deleted by c'])
})

news('a job that goes back to an earlier version by itself was not changed by anybody', () => {
  const follower = new Follower().put(specKey, web(1), 'a')
  follower.told(specKey)
  const { version } = follower.inventory.job('web')!
  const { born } = follower.inventory.job('web')!
  follower.put(specKey, web(2, { tasks: [{ ...task(), name: 'bad' }] }), 'a')
  follower.put(kinds.proven.key('web'), { ...web(1), born, version }, 'b')
  assert.equal(follower.told(specKey, kinds.proven.key('web')), ['web updated by a'])
  const failed = { version: follower.inventory.job('web')!.version, state: 'failed', reason: null }
  follower.put(kinds.outcomes.key('web'), { outcomes: [failed] }, 'b')
  assert.equal(follower.told(kinds.outcomes.key('web')), [])
  assert.is(follower.inventory.job('web')!.version, version)
})

news('what this member wrote itself is told elsewhere', () => {
  const follower = new Follower().put(specKey, web(1), 'me')
  assert.equal(follower.told(specKey), [])
})

news('what was written before this member began is history', () => {
  const follower = new Follower().put(specKey, web(1), 'a', { at: since - 1 })
  const key = kinds.allocation.key('a', 'web.0.00000001')
  follower.put(key, allocation('running', true), 'a', { at: since - 1 })
  assert.equal(follower.told(specKey, key), [])
})

news('a conflict names both versions, where the winner did not know the loser', () => {
  const follower = new Follower().put(specKey, web(1), 'a')
  follower.told(specKey)
  const loser = follower.inventory.job('web')!.version
  follower.put(specKey, web(1, { priority: 9 }), 'b', { sees: false })
  const [change, conflict] = follower.told(specKey)
  const winner = follower.inventory.job('web')!.version
  assert.is(change, 'web updated by b')
  assert.is(conflict, `${winner} won over ${loser}`)
})

news('a correction by an agent loses without a conflict, and an edit does not', () => {
  for (const [after, events] of [
    [1 / stampsPerMs, 1],
    [1, 2],
  ]) {
    const follower = new Follower().put(specKey, web(1), 'a')
    follower.put(specKey, web(2, { priority: 8 }), 'a', { at: since + after }).told(specKey)
    follower.put(specKey, web(2, { priority: 9 }), 'b', { at: since + 2, missed: 1 })
    assert.is(follower.told(specKey).length, events)
  }
})

news('allocations of others: each change of state or health, once', () => {
  const follower = new Follower()
  const key = kinds.allocation.key('a', 'web.0.00000001')
  const tell = (state: string, healthy: boolean) =>
    follower.put(key, allocation(state, healthy), 'a').told(key)
  assert.equal(tell('starting', false), ['web.0.00000001 starting on a'])
  assert.equal(tell('running', false), ['web.0.00000001 running on a'])
  assert.equal(tell('running', false), [])
  assert.equal(tell('running', true), ['web.0.00000001 running+ on a'])
  assert.equal(tell('complete', false), ['web.0.00000001 complete on a'])
  follower.put(key, null, 'a')
  assert.equal(follower.told(key), [])
})

news(
  'secrets that others set or delete, and not those that are only sealed with another key',
  () => {
    const follower = new Follower()
    const secretNews = new DocumentNotifications()
    const key = kinds.secret.key('db')
    const secret = { sealed: { key: 'k', text: 'x' }, setBy: 'you' }
    const steps: [what: string, body: object | null, author: string, at: number, told: string[]][] =
      [
        ['an old one', secret, 'you', since - 1, []],
        ['a new value', secret, 'you', since + 1, ['db set by you']],
        ['another seal for it', secret, 'her', since + 1, []],
        ['my own value', secret, 'me', since + 2, []],
        ['another seal for that', secret, 'her', since + 2, []],
        ['a deletion', null, 'you', since + 3, ['db deleted by you']],
        ['a value again', secret, 'her', since + 3, ['db set by her']],
      ]
    for (const [what, body, author, at, told] of steps) {
      follower.put(key, body, author, { at })
      const notifications = secretNews.of([key, 'job/web/spec'], follower.context, since)
      const said = notifications.map((each) =>
        each.type === 'secret-changed'
          ? `${each.secret} ${each.change} by ${each.member}`
          : each.type,
      )
      assert.equal(said, told, what)
    }
  },
)

news.run()
