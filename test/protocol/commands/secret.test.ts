/** What becomes of a secret when it is set, sealed with another key and deleted, also where members are apart. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { SecretView } from '../../../protocol/contract/view.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { describeReply } from '../../../scripts/testbed/worlds/described.ts'

const secrets = suite('secrets')

function cluster(): Agents {
  const agents = new Agents()
  for (const member of ['a', 'b', 'c']) agents.start(member)
  agents.advance(4000)
  return agents
}

const sealed = (text: string, key = 'old') => ({ key, text })
const setting = (text: string) => {
  const written = { name: 'db', sealed: sealed(text), valueId: text } as const
  return { type: 'set-secret', ...written, ...anyVersion, mode: 'upsert' } as const
}
const anyVersion = { ifMatch: null, copies: null }

function secretAt(agents: Agents, member: string): SecretView | undefined {
  return agents.core(member).view().secret('db')
}

function answers(agents: Agents): string[] {
  agents.advance(3000)
  return agents.replies.splice(0).map(({ reply }) => describeReply(reply))
}

/** The member has opened the secret, and writes it under another key. */
function reseal(agents: Agents, member: string, seen: SecretView, text: string): void {
  const { name, version: ifMatch } = seen
  const command = { type: 'reseal-secret', name, ifMatch, copies: null } as const
  agents.ask(member, { ...command, sealed: sealed(text, 'new') })
}

secrets('are set, replaced and deleted at any member', () => {
  const agents = cluster()
  agents.ask('a', setting('one'))
  assert.equal(answers(agents), ['db created, 2 copies'])
  agents.ask('b', setting('two'))
  assert.equal(answers(agents), ['db accepted, 2 copies'])
  assert.equal(
    agents
      .core('c')
      .view()
      .secrets()
      .map(({ name, setBy, sealed: { text } }) => [name, setBy, text]),
    [['db', 'b', 'two']],
  )
  const records = [...agents.core('c').view().records()].filter(({ key }) => key.includes('db'))
  assert.is(records.length, 1, 'the former value is gone')
  agents.ask('c', { type: 'delete-secret', name: 'db', ...anyVersion })
  agents.ask('c', { type: 'delete-secret', name: 'db', ...anyVersion })
  agents.ask('c', { ...setting('x'), name: 'Not/a name' })
  assert.equal(answers(agents).sort(), [
    'db accepted, 2 copies',
    'invalid (the name is not valid)',
    'not-found (no secret db)',
  ])
  assert.equal(agents.core('a').view().secrets(), [])
})

secrets('are changed only as their client has seen them', () => {
  const agents = cluster()
  const cases: [mode: 'create' | 'replace', ifMatch: 'first' | null, answer: RegExp][] = [
    ['replace', null, /^not-found \(no secret db\)$/],
    ['create', null, /^db created/],
    ['create', null, /^exists \(secret db exists at version/],
    ['replace', 'first', /^db accepted/],
    ['replace', 'first', /^version-mismatch \(the version of secret db is \w+, not \w+\)$/],
  ]
  let first: string | null = null
  for (const [mode, ifMatch, answer] of cases) {
    agents.ask('a', { ...setting('x'), mode, ifMatch: ifMatch && first })
    assert.match(answers(agents)[0]!, answer)
    first ??= secretAt(agents, 'a')?.version ?? null
  }
  agents.ask('a', { type: 'delete-secret', name: 'db', ...anyVersion, ifMatch: first })
  assert.match(answers(agents)[0]!, /^version-mismatch/)
})

secrets('sealed with another key keep who set them and when', () => {
  const agents = cluster()
  agents.ask('a', setting('one'))
  answers(agents)
  const before = secretAt(agents, 'b')!
  reseal(agents, 'b', before, 'one again')
  assert.equal(answers(agents), ['db accepted, 2 copies'])
  const after = secretAt(agents, 'a')!
  assert.equal(
    [after.sealed, after.setBy, after.setAt],
    [sealed('one again', 'new'), 'a', before.setAt],
  )
  reseal(agents, 'c', before, 'too late')
  assert.equal(answers(agents), [
    `version-mismatch (the version of secret db is ${after.version}, not ${before.version})`,
  ])
})

secrets('a value that was set elsewhere meanwhile wins against the old one under a new key', () => {
  const agents = cluster()
  agents.ask('a', setting('old value'))
  answers(agents)
  agents.network.partition(['a'], ['b', 'c'])
  agents.ask('a', setting('new value'))
  answers(agents)
  reseal(agents, 'b', secretAt(agents, 'b')!, 'old value')
  answers(agents)
  assert.equal(secretAt(agents, 'c')!.sealed, sealed('old value', 'new'))
  agents.network.healAll()
  agents.advance(30_000)
  for (const member of ['a', 'b', 'c'])
    assert.is(secretAt(agents, member)!.sealed.text, 'new value', member)
})

secrets.run()
