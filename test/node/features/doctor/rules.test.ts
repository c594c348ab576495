import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Absence, judgeAbsence } from '../../../../node/cli/explain/no-agent.ts'
import { diagnose } from '../../../../node/features/doctor/diagnose.ts'
import type {
  Checkup,
  Facts,
  Knock,
  Patient,
} from '../../../../node/features/doctor/rules/facts.ts'
import { shardRules } from '../../../../node/features/doctor/rules/shards.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { noResources } from '../../../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../../../protocol/records/node.ts'

const rules = suite('the rules of the doctor')

/** How the third of three nodes differs from one that is well. `knocks` are those of n1 and n2 at it. */
interface Illness extends Partial<Omit<Facts, 'nodes'>> {
  node?: Partial<Patient>
  all?: Partial<Patient>
  body?: Partial<NodeBody>
  everyBody?: Partial<NodeBody>
  checkup?: Partial<Checkup>
  knocks?: [Partial<Knock>, Partial<Knock>]
}

function patient(n: number, { node, body, checkup }: Illness): Patient {
  const host = `10.0.0.${n}`
  return {
    ...{ id: `id${n}`, state: 'alive', cordoned: false, draining: false, clockAheadMs: 0 },
    body: {
      ...{ name: `n${n}`, host, addresses: [`/ip4/${host}/tcp/4601`], version: '1.0.0' },
      ...{ labels: {}, capacity: noResources, runtimes: [], awayUntil: null, keys: ['new'] },
      ...body,
    },
    checkup: {
      ...{ troubles: [], digest: 'same', apartMs: 0, upMs: 1e6, config: { busyMs: 1 }, knocks: [] },
      ...{ hasItsAddress: true, taskPorts: [20_000, 29_999], outgoingPorts: [32_768, 60_999] },
      ...checkup,
    },
    ...node,
  }
}

function found(illness: Illness): string[] {
  const { knocks = [{}, {}], isLocked = true, rotation, all, quorum } = illness
  const well = { nodeId: 'id3', agent: 'open', task: 'refused', taskPort: 29_999 } as const
  const others = knocks.map((knock, i) =>
    patient(i + 1, { checkup: { knocks: [{ ...well, ...knock }] } }),
  )
  const nodes = [...others, patient(3, illness)].map((node) => ({
    ...node,
    body: { ...node.body!, ...illness.everyBody },
    ...all,
  }))
  return diagnose({ nodes, isLocked, rotation, ...(quorum && { quorum }) }).map(
    ({ cause }) => cause,
  )
}

const both = (knock: Partial<Knock>): Illness => ({ knocks: [knock, knock] })
const down = { node: { state: 'down', checkup: undefined } } as const
const nothing = both({ agent: 'silent', task: 'silent' })
const says = (trouble: string): Illness => ({ checkup: { troubles: [trouble] } })
const dns = { address: '10.96.0.10', isReached: true, answers: true, upstream: true }
const rotation = { key: 'new', ageMs: 200_000, hasGrace: false }
const heir = { name: 'n2', addresses: ['/ip4/10.0.0.2/tcp/4601'] }

const quorum = { elected: true, voters: 3, reached: 2, needed: 2, failureTolerance: 0 }
const leftVoter = { node: { state: 'left', votes: true } } as const

const meshed = { mesh: { serves: '10.112.3.0/24' } }
const relayed = (...relays: string[]): Illness => ({ ...nothing, body: { ...meshed, relays } })
const blocked = { relays: ['id1', 'id2'], conditions: [{ code: 'not-dialable', message: 'no' }] }

const cases: [what: string, Illness, ...causes: string[]][] = [
  ['all is well', { checkup: { dns }, rotation }],
  ['a node has left', { ...nothing, node: { state: 'left' } }],
  ['a node was revoked', { ...nothing, node: { state: 'down', isRevoked: true } }],
  [
    'one node of three isolates',
    { everyBody: { runtimes: ['process'] }, body: { policy: { processes: ['isolated'] } } },
    'not-isolated',
  ],
  ['a disk has no inodes', says('the disk of its data has hardly an inode left'), 'disk-full'],
  ['a disk hangs', says('the disk does not answer, so this agent refuses'), 'disk-hung'],
  ['a journal was rebuilt', says('its journal was damaged and has been'), 'journal-rebuilt'],
  ['a machine is off', { ...down, ...nothing }, 'machine-silent'],
  ['an agent has ended', { ...down, ...both({ agent: 'refused' }) }, 'agent-ended'],
  ['an agent hangs', down, 'agent-silent'],
  ['a firewall has cut a node off', { ...down, ...both({ agent: 'silent' }) }, 'port-closed'],
  ['nobody has knocked', { ...down, all: { checkup: undefined } }, 'down'],
  ['a node has lost its data', { ...down, body: heir }, 'new-identity'],
  ['a machine was replaced', { ...down, body: { name: 'n2' } }, 'replaced'],
  ['a node was forgotten', { node: { ...down.node, isForgotten: true } }],
  ['no more voter may fail', { ...leftVoter, quorum }, 'quorum-at-risk'],
  [
    'too many voters are absent',
    { ...leftVoter, quorum: { ...quorum, voters: 4, needed: 3 } },
    'quorum-lost',
  ],
  ['a node lives on old links', nothing, 'port-closed'],
  ['one node is kept out', { knocks: [{}, { agent: 'no-route' }] }, 'partly-reachable'],
  ['an address is wrong', { ...nothing, checkup: { hasItsAddress: false } }, 'wrong-address'],
  ['an address is forwarded', { checkup: { hasItsAddress: false } }],
  ['the ports of tasks are closed', both({ task: 'silent' }), 'task-ports-closed'],
  ['a port outside its range is closed', both({ task: 'silent', taskPort: 30_000 })],
  ['a node has two relays', relayed('id1', 'id2')],
  ['a node has one relay', relayed('id1'), 'single-relay'],
  ['one of two relays is gone', relayed('id1', 'id9'), 'single-relay'],
  ['a node has no relay', relayed(), 'no-relay'],
  ['a node behind NAT has no mesh', { body: { relays: ['id1', 'id2'] } }, 'behind-nat'],
  ['a node behind NAT is down', { ...relayed('id1'), ...down }, 'down'],
  ['a firewall makes a node use relays', { ...nothing, body: blocked }, 'not-dialable'],
  [
    'a wrong address makes a node use relays',
    { ...nothing, body: blocked, checkup: { hasItsAddress: false } },
    'wrong-address',
    'not-dialable',
  ],
  ['a node has just died', { ...nothing, node: { silence: 'no link' } }, 'no-answer'],
  ['a clock is wrong', { node: { clockAheadMs: -9000 } }, 'clock'],
  ['a key is missing', says("cannot get the cluster's new key from a:1: no"), 'key-missing'],
  ['an address is dead', says('cannot join a:1: no answer, since then'), 'cannot-join'],
  [
    'a condition is not among the troubles',
    { body: { conditions: [{ code: 'conntrack-full', message: 'it is full' }] } },
    'conntrack-full',
  ],
  [
    'the message of a condition has changed',
    {
      body: {
        troubles: ['a is gone'],
        conditions: [{ code: 'address-gone', message: 'a is gone' }],
      },
      checkup: {
        troubles: ['b is gone'],
        conditions: [{ code: 'address-gone', message: 'b is gone' }],
      },
    },
    'address-gone',
  ],
  [
    'the code of a condition counts, not its message',
    {
      body: {
        troubles: ['the ingress: x'],
        conditions: [{ code: 'later', message: 'the ingress: x' }],
      },
    },
    'later',
  ],
  ['a node gets no records', { body: { isBehind: true } }, 'replication-stalled'],
  ['a trouble is unknown', says('the moon is full'), 'trouble'],
  ['an agent is not root', { checkup: { namesLack: 'no root' } }, 'no-service-addresses'],
  ['DNS is dropped', { checkup: { dns: { ...dns, answers: false } } }, 'dns-blocked'],
  ['DNS is starting', { checkup: { dns: { ...dns, answers: false }, upMs: 900 } }],
  ['DNS is lacking', { checkup: { dns: { ...dns, upstream: false } } }, 'dns-upstream'],
  ['one port is shared', { checkup: { outgoingPorts: [29_999, 60_999] } }, 'ports-overlap'],
  ['a change is on its way', { checkup: { digest: 'other', apartMs: 9000 } }],
  ['a replica stays apart', { checkup: { digest: 'other', apartMs: 61_000 } }, 'replicas-differ'],
  ['a replica never agreed', { checkup: { digest: 'other', apartMs: null } }, 'replicas-differ'],
  ['a node has just joined', { checkup: { digest: 'other', apartMs: null, upMs: 900 } }],
  ['a node lacks the key', { rotation, body: { keys: ['old'] } }, 'rotation-stuck'],
  ['a node keeps the old key', { rotation, body: { keys: ['new', 'old'] } }, 'rotation-stuck'],
  [
    'a key has a grace',
    { rotation: { ...rotation, hasGrace: true }, body: { keys: ['new', 'a'] } },
  ],
  ['a rotation has just begun', { rotation: { ...rotation, ageMs: 9 }, body: { keys: ['old'] } }],
  ['one node is cordoned', { node: { cordoned: true } }],
  ['all nodes are drained', { all: { draining: true } }, 'all-cordoned'],
  ['a version is old', { body: { version: '0.9.0' } }, 'versions'],
  ['a setting differs', { checkup: { config: { busyMs: 2 } } }, 'protocol-settings'],
  ['a release has a further setting', { checkup: { config: { busyMs: 1, laterMs: 2 } } }],
  ['a name is taken twice', { body: { name: 'n1' } }, 'same-name'],
  [
    'problems come first',
    { isLocked: false, all: { cordoned: true }, ...says('?') },
    'all-cordoned',
    'trouble',
    'unlocked',
  ],
]

for (const [what, illness, ...causes] of cases)
  rules(`${what}: ${causes.join(', ') || 'nothing'}`, () => assert.equal(found(illness), causes))

rules('the advice for a rolled-back volume has the age of its snapshot', () => {
  const volume = { id: 'v.data', job: 'db', isRolledBack: true, copiedAt: 0 } as VolumeView
  const facts = { nodes: [], isLocked: true, rotation: undefined, volumes: [volume], now: 600_000 }
  const finding = diagnose(facts).find(({ cause }) => cause === 'volume-rolled-back')
  assert.match(JSON.stringify(finding), 'snapshot from 10m ago, which may be older than the disk')
})

const data = { path: '/data', freeBytes: 2 ** 30, lastEnd: undefined }
const absences: [cause: string, Partial<Absence>][] = [
  ['no-agent', { data }],
  ['disk-full', { data: { ...data, freeBytes: 0 } }],
  ['revoked', { data: { ...data, lastEnd: { at: 0, code: 'revoked', message: 'it is out' } } }],
  ['api-unreachable', { knocked: 'silent' }],
  ['api-unusable', { knocked: 'open' }],
  ['agent-hangs', { knocked: 'open', failure: undefined }],
]

for (const [cause, absence] of absences)
  rules(`no agent answers: ${cause}`, () => {
    const usual = { api: 'http://a:1', knocked: 'refused', failure: 'no' } as const
    assert.is(judgeAbsence({ ...usual, ...absence }).cause, cause)
  })

rules(
  'shards are advised for many instances on many nodes, and their troubles are reported',
  () => {
    const causes = (size, count, changes = {}) => {
      const nodes = Array.from({ length: size }, (_, i) => patient(i, {}))
      const jobs = [{ spec: { type: 'service' }, count }]
      const facts = { nodes, jobs, shards: { holders: null, suspendedBy: null }, ...changes }
      return shardRules.flatMap((rule) => rule(facts)).map(({ cause }) => cause)
    }
    assert.equal(causes(20, 20_000), ['shards-advised'])
    assert.equal([...causes(19, 20_000), ...causes(20, 19_999)], [])
    assert.equal(causes(20, 20_000, { shards: { holders: 3, suspendedBy: null } }), [])
    assert.equal(causes(3, 1, { shards: { holders: 3, suspendedBy: 'older-agent' } }), [
      'shards-suspended',
    ])
    assert.equal(causes(3, 1, { unknownJobs: ['web'] }), ['shards-unavailable'])
  },
)

rules('a revoked voter has to be forgotten, since it cannot start again', () => {
  const nodes = [{}, leftVoter, { node: { state: 'down', votes: true, isRevoked: true } }].map(
    (illness, i) => patient(i + 1, illness),
  )
  const findings = diagnose({ nodes, isLocked: true, quorum: { ...quorum, reached: 1 } })
  const { todo } = findings.find(({ cause }) => cause === 'quorum-lost')
  assert.match(todo, /^Run `starling nodes forget NODE` for the revoked n3\. Start n2 again\./)
})

rules.run()
