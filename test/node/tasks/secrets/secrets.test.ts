/** How an agent opens secrets for tasks, and seals them again after a change of the key. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { messagesOf } from '../../../../node/base/conditions.ts'
import { keyName } from '../../../../node/cluster/identity/cluster-key.ts'
import { type Keyring, newKeyring } from '../../../../node/cluster/identity/keyring.ts'
import { RuntimeFailure } from '../../../../node/tasks/runtime/runtime.ts'
import { Sealer, sealedAs } from '../../../../node/tasks/secrets/sealer.ts'
import { Secrets } from '../../../../node/tasks/secrets/secrets.ts'
import { ownersOf } from '../../../../protocol/base/owner.ts'
import type { Command, Reply } from '../../../../protocol/contract/request.ts'
import type { DocumentView, NodeView, SecretView } from '../../../../protocol/contract/view.ts'

const secrets = suite('secrets')

const [old, fresh] = [newKeyring().keys[0], newKeyring().keys[0]]
const [owner, other] = ownersOf('seals/', ['b', 'c'])
type Keys = readonly [Uint8Array, ...Uint8Array[]]
type Ring = Pick<Keyring, 'keys' | 'former'>
const ring = (keys: Keys, former: readonly Uint8Array[] = []): Ring => ({ keys, former })

/** Agent `self` of a cluster with one secret. Member `a` is down, and `aa` was forgotten when the key was replaced. */
function agent(
  self: string,
  keyring: Ring,
  sealedWith: Uint8Array,
  documents: DocumentView[] = [],
  ofSlowNode = [old, fresh],
) {
  const name = 'shop/db'
  const sealed = new Sealer(ring([sealedWith])).seal(name, 'hunter2')
  const secret: SecretView = { name, version: 'v', sealed, valueId: 'a', setBy: 'a', setAt: 1 }
  const states = { a: 'down', aa: 'alive', b: 'alive', c: 'alive' }
  const nodes = Object.entries(states).map(([id, state]) => {
    const keys = (id === 'aa' ? ofSlowNode : keyring.keys).map(keyName)
    return { id, state, body: { keys } } as unknown as NodeView
  })
  const asked: Command[] = []
  const made = new Secrets({
    keyring: { cluster: 'x', ...keyring },
    view: () => ({
      self,
      nodes: () => nodes,
      minority: () => undefined,
      secrets: () => [secret],
      documents: () => documents,
      secret: (wanted) => (wanted === name ? secret : undefined),
    }),
    request: async (command) => {
      asked.push(command)
      return { ok: true, created: false, id: name, version: null, copies: 1 } satisfies Reply
    },
  })
  return { made, asked, sealer: new Sealer(keyring) }
}

function failureOf(act: () => unknown): string {
  try {
    act()
  } catch (error) {
    if (error instanceof RuntimeFailure && error.definite) return error.message
  }
  return 'none'
}

secrets('are opened for the tasks that name them, or it is said why not', () => {
  const { made } = agent(owner, ring([old]), old)
  const env = { PASSWORD: { secret: 'shop/db' }, OTHER: 'text' }
  assert.equal(made.variablesOf({ env }), { PASSWORD: 'hunter2' })
  const missing = () => made.variablesOf({ env: { A: { secret: 'none' } } })
  assert.match(failureOf(missing), /^secret none is not set: `starling secret set none` sets it$/)
  const behind = agent(owner, ring([fresh]), old).made
  assert.match(
    failureOf(() => behind.variablesOf({ env })),
    /^secret shop\/db cannot be opened on this node: .* current key file/,
  )
})

secrets('that do not open are reported, once', () => {
  const { made } = agent(owner, ring([fresh]), old)
  made.check()
  made.check()
  assert.match(
    messagesOf(made.conditions()).join(),
    /^secret shop\/db cannot be opened on this node/,
  )
  assert.is(made.conditions()[0].code, 'secret-closed')
  const able = agent(owner, ring([fresh], [old]), old)
  able.made.check()
  assert.equal(able.made.conditions(), [])
})

const rules: [
  rule: string,
  self: string,
  keyring: Ring,
  sealedWith: Uint8Array,
  renews: boolean,
][] = [
  ['the owner among the living members', owner, ring([fresh, old], [old]), old, true],
  ['the former key is accepted no more', owner, ring([fresh], [old]), old, true],
  ['another member', other, ring([fresh, old], [old]), old, false],
  ['it is sealed with the key in use already', owner, ring([fresh, old], [old]), fresh, false],
  [
    'this agent was forgotten when the others took the next key',
    owner,
    ring([old, fresh]),
    fresh,
    false,
  ],
  ['its key is unknown', owner, ring([fresh], [newKeyring().keys[0]]), old, false],
]

for (const [rule, self, keyring, sealedWith, renews] of rules)
  secrets(`are ${renews ? '' : 'not '}sealed again: ${rule}`, async () => {
    const { made, asked, sealer } = agent(self, keyring, sealedWith)
    await made.renewSeals()
    assert.is(asked.length, renews ? 1 : 0)
    const [command] = asked
    if (command?.type !== 'reseal-secret') return
    assert.equal([command.ifMatch, command.sealed.key], ['v', sealer.key])
    assert.is(sealer.open(command.name, command.sealed), 'hunter2')
  })

secrets(
  'the sealed documents of doors get the new key, too, and the others stay as they are',
  async () => {
    const body = new Sealer(ring([old])).seal(sealedAs('door:a'), 'hunter2')
    const written = { stamp: 7, author: 'a' }
    const documents = [
      { name: 'door:a', body, ...written },
      { name: 'door:b', body: { text: 'plain' }, ...written },
    ]
    const { made, asked } = agent(owner, ring([fresh], [old]), fresh, documents)
    await made.renewSeals()
    const changes = asked.flatMap((command) =>
      command.type === 'write-together' ? command.documents : [],
    )
    const opened = changes.map(({ name, ifStamp, body }) => [
      name,
      ifStamp,
      new Sealer(ring([fresh])).open(sealedAs(name), { key: body!.key!, text: body!.text }),
    ])
    assert.equal(opened, [['door:a', 7, 'hunter2']])
  },
)

secrets('are not sealed anew while a living node lacks the key', async () => {
  for (const [ofSlowNode, writes] of [
    [[old], 0],
    [[old, fresh], 1],
  ] as const) {
    const { made, asked } = agent(owner, ring([fresh], [old]), old, [], [...ofSlowNode])
    await made.renewSeals()
    assert.is(asked.length, writes)
  }
})

secrets.run()
