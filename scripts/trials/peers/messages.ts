/** Attacks with direct messages, and with the records in them. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { encodeCanonical } from '../../../protocol/base/bytes.ts'
import { stampAt } from '../../../protocol/base/id.ts'
import { limits } from '../../../protocol/base/limits.ts'
import type { Value } from '../../../protocol/base/value.ts'
import { joiningMs } from '../../../protocol/membership/claim-intake.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { type Attack, type Attacker, framed, times, write } from './attacker.ts'

const replicate = (...records: unknown[]) => ({ type: 'replicate', id: 1, records })
const variable = (a: Attacker, value = 'x') => ({ value, setBy: a.self })
const refused = (name: string, reason: string, make: (a: Attacker) => unknown): Attack => ({
  name,
  run: (a) => a.isCounted(reason, () => a.send(make(a))),
})

/** Returns a message with a field that is a list of so many one-byte items of CBOR. */
function withList(count: number, item: number): Uint8Array {
  const head = Buffer.from('a264747970656471756974657a7a7a7a7a9a00000000', 'hex')
  head.writeUInt32BE(count, head.length - 4)
  return Buffer.concat([head, Buffer.alloc(count, item)])
}

/** The victim has to take all of the flood, or to hang up. */
async function floodOf(a: Attacker, message: unknown, atOnce = 1, forMs?: number): Promise<void> {
  const frames = framed(times(atOnce, () => message))
  const { direct } = await a.link()
  await a.flood(direct, () => frames, forMs)
}

function recordFlood(name: string, count: number, each: number, make: RecordMaker): Attack {
  const batch = (a: Attacker, i: number) => [
    replicate(...times(each, (k) => make(a, (i * each + k) % count))),
  ]
  // The victim drops what comes too fast, so the keys are sent again and again, as a sync would.
  const flood = (a: Attacker) => a.floodMessages((i) => batch(a, i), 180_000)
  return {
    ...{ name, isHeavy: true, leavesTraces: true },
    run: (a) => a.isCountedDuring('limit-reached', () => flood(a)),
  }
}

/** Fills a share at about 1.5 MiB a second, which an agent does not take for a flood. */
function recordTrickle(name: string, each: number, make: RecordMaker): Attack {
  const run = async (a: Attacker) => {
    for (let i = 0; i < 240 && (await a.count('limit-reached')) === 0; i++) {
      for (let part = 0; part < 8; part++)
        await a.send(replicate(...times(each, (k) => make(a, (8 * i + part) * each + k))))
      await sleep(1000)
    }
    if ((await a.count('limit-reached')) === 0) throw new Error('its share is not full')
  }
  return { name, isHeavy: true, leavesTraces: true, run }
}

const dense = () => times<Value>(15_000, () => ({ a: 0 }))

type RecordMaker = (a: Attacker, i: number) => unknown

export const messageAttacks: readonly Attack[] = [
  refused('a record from next year', 'stamp-too-far-ahead', (a) => {
    const stamp = stampAt(Date.now() + 365 * 86_400_000)
    return replicate(a.record(kinds.variable.key('late'), variable(a), { stamp }))
  }),
  refused('a deletion with the greatest stamp', 'stamp-too-far-ahead', (a) =>
    replicate(a.record(kinds.spec.key('steady'), null, { stamp: Number.MAX_SAFE_INTEGER })),
  ),
  refused("a record in another's name", 'wrong-signature', (a) =>
    replicate(a.record(kinds.spec.key('steady'), null, { author: 'somebody' })),
  ),
  refused("a record of another's node", 'not-the-owner', (a) =>
    replicate(a.record(kinds.node.key('somebody'), {})),
  ),
  refused('a record of 400 KiB', 'malformed', (a) =>
    replicate(a.record(kinds.variable.key('fat'), variable(a, 'x'.repeat(400 * 1024)))),
  ),
  refused('more broken records than a check tells of', 'malformed', () =>
    replicate(...times(60, () => null)),
  ),
  refused('lists that are 400,000 deep', 'malformed', () => Buffer.alloc(400_000, 0x81)),
  refused('a list that claims four billion items', 'malformed', () =>
    Buffer.from('9affffffff00', 'hex'),
  ),
  refused('a message whose type is __proto__', 'unknown-type', () => ({ type: '__proto__' })),
  {
    name: 'a frame that claims 2 GiB',
    run: (a) =>
      a.isCounted('too-large', async () =>
        write((await a.link()).direct, Uint8Array.of(0x7f, 0xff, 0xff, 0xff)),
      ),
  },
  {
    name: 'nonsense without end, and a new connection after it',
    async run(a) {
      await a.isCounted('shut-out', () => floodOf(a, randomBytes(20).fill(0xff, 0, 1), 500, 60_000))
      if (await a.connect().catch(() => undefined)) throw new Error('it is linked again')
    },
  },
  {
    name: 'prototype pollution in the keys and bodies of records of all kinds',
    leavesTraces: true,
    async run(a) {
      const body = JSON.parse('{"__proto__":{"type":"x","body":1},"constructor":{"prototype":1}}')
      const known = { ...body, ...variable(a), count: 1, draining: true, labels: body }
      for (const id of ['__proto__', 'constructor', '', '%2F/..', a.self]) {
        const keys = Object.values(kinds).map(({ prefix, suffix }) => prefix + id + suffix)
        await a.send(replicate(...keys.map((key) => a.record(key, known))))
      }
      await a.isThrough()
      for (const path of ['nodes', 'jobs', 'variables', 'secrets', 'volumes', 'quotas']) {
        const { status } = await a.victim.request('GET', `/v1/${path}`)
        if (status !== 200) throw new Error(`/v1/${path} answers ${status}`)
      }
    },
  },
  {
    name: 'a flood of small messages',
    isHeavy: true,
    run: (a) => a.isCounted('slowed', () => floodOf(a, { type: 'replicated', id: 1 }, 1000)),
  },
  {
    name: 'a flood of messages that jump the queue',
    isHeavy: true,
    run(a) {
      const request = { type: 'probe-request', subject: a.self, incarnation: 1 }
      return a.isCounted('slowed', () => floodOf(a, request, 1000))
    },
  },
  {
    name: 'a flood of the largest messages, with forged signatures',
    isHeavy: true,
    run(a) {
      const forged = (i: number) =>
        a.record(kinds.variable.key(`v${i}`), variable(a, 'x'.repeat(1600)), { author })
      const author = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'
      const message = replicate(...times(limits.recordsPerMessage, forged))
      return a.isCounted('wrong-signature', () => floodOf(a, message))
    },
  },
  {
    name: 'messages of 500,000 empty maps',
    isHeavy: true,
    run: (a) => a.isCounted('shut-out', () => floodOf(a, withList(500_000, 0xa0), 1, 60_000)),
  },
  {
    name: 'messages of 500,000 empty byte strings',
    isHeavy: true,
    run: (a) => a.isCounted('shut-out', () => floodOf(a, withList(500_000, 0x40), 1, 60_000)),
  },
  {
    name: 'a flood of the densest messages that are allowed',
    isHeavy: true,
    run(a) {
      const record = (i: number) => a.unsigned(kinds.node.key(`other-${i}`), dense())
      return a.isCounted('not-the-owner', () => floodOf(a, replicate(...times(8, record))))
    },
  },
  {
    name: 'questions for all records, whose answers nobody reads',
    isHeavy: true,
    async run(a) {
      const wanted = { paths: [''], hashes: [new Uint8Array(0)] }
      const ask = encodeCanonical({ type: 'sync-ask', id: 1, root: new Uint8Array(8), wanted })
      const { direct } = await a.link()
      direct.pause()
      await a.isCounted('queue-full', () => floodOf(a, ask, 100))
    },
  },
  recordFlood('a sync of a million keys of an unknown kind', 1e6, 256, (a, i) =>
    a.unsigned(`later/${i}`, { i }),
  ),
  recordFlood('a gigabyte of jobs that are none', 16_000, 7, (a, i) =>
    a.unsigned(kinds.spec.key(`j${i}`), { spec: 'x'.repeat(63_000) }),
  ),
  recordFlood('records that take twenty times their size in memory', 500, 1, (a, i) =>
    a.unsigned(`later/${i}`, dense()),
  ),
  recordFlood('a sync of a million variables', 1e6, 256, (a, i) =>
    a.unsigned(kinds.variable.key(`v${i}`), variable(a)),
  ),
  recordFlood('a million deletions of keys that never were', 1e6, 256, (a, i) =>
    a.unsigned(kinds.variable.key(`v${i}`), null),
  ),
  recordFlood('a gigabyte of variables', 64_000, 24, (a, i) =>
    a.unsigned(kinds.variable.key(`v${i}`), variable(a, 'x'.repeat(16_000))),
  ),
  recordFlood('variables that do not compress', 64_000, 24, (a, i) =>
    a.unsigned(kinds.variable.key(`v${i}`), variable(a, randomBytes(12_000).toString('base64'))),
  ),
  recordFlood('variables that take two bytes of memory for each sign', 64_000, 24, (a, i) =>
    a.unsigned(kinds.variable.key(`v${i}`), variable(a, '€'.padEnd(16_000, 'x'))),
  ),
  recordFlood('variables that fill a share by number and by size at once', 1e6, 256, (a, i) =>
    a.unsigned(kinds.variable.key(`v${i}`), variable(a, 'x'.repeat(500))),
  ),
  recordFlood('variables and deletions in turns', 1e6, 256, (a, i) =>
    a.unsigned(kinds.variable.key(`v${i}`), i % 2 === 0 ? null : variable(a)),
  ),
  recordTrickle('large variables that come slowly', 12, (a, i) =>
    a.unsigned(kinds.variable.key(`v${i}`), variable(a, 'x'.repeat(16_000))),
  ),
  recordTrickle('deletions that come slowly', 256, (a, i) =>
    a.unsigned(kinds.variable.key(`v${i}`), null),
  ),
  {
    name: '200,000 members that do not exist, told to a node that has just joined',
    ...{ isHeavy: true, leavesTraces: true },
    run: inventMembers,
  },
  {
    name: '200,000 members that do not exist',
    ...{ isHeavy: true, leavesTraces: true },
    async run(a) {
      await sleep(joiningMs)
      await inventMembers(a)
      await a.runsNewJob()
    },
  },
]

async function inventMembers(a: Attacker): Promise<void> {
  const made = (i: number) => ({ member: `ghost-${i}`, incarnation: 1, state: 'alive' })
  const claim = (i: number) => ({ type: 'claim', updates: times(1000, (k) => made(i * 1000 + k)) })
  await a.floodMessages((i) => (i < 200 ? [claim(i)] : undefined))
  await a.isThrough()
}
