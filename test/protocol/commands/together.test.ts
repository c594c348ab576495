/** The documents of doors, which are written together with jobs and variables. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { limits } from '../../../protocol/base/limits.ts'
import type { Command, DocumentChange, Step } from '../../../protocol/contract/request.ts'
import { snapshotRecord } from '../../../protocol/contract/snapshot.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const together = suite('writing together')

function cluster() {
  const agents = new Agents({ seed: 1 })
  for (const member of ['a', 'b']) agents.start(member)
  agents.advance(10_000)
  const ask = (command: Command) => {
    agents.ask('a', command)
    agents.advance(3000)
    const { reply } = agents.replies.pop()!
    return reply.ok ? `${reply.copies} copies` : reply.problem.code
  }
  const write = (documents: DocumentChange[], ...steps: Step[]) =>
    ask({ type: 'write-together', documents, steps, copies: null })
  const view = agents.core('b').view()
  const held = () => [
    ...view.documents().map(({ name, body }) => `${name}=${body.text}`),
    ...view.jobs().map(({ id }) => `job ${id}`),
  ]
  return { ask, write, view, held }
}

function submit(id: string): Step {
  const spec = { id, tasks: [{ name: 'main', process: { command: ['x'] } }] }
  return { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null }
}

together('all is written or nothing, and the document of a job goes with it', () => {
  const { ask, write, view, held } = cluster()
  const web = { name: 'shop/web', body: { text: 'first' }, ifStamp: 0 }
  const other = { name: 'door:other', body: { text: 'x' } }
  assert.is(write([web, other], submit('shop/web'), submit('No id')), 'invalid')
  assert.equal(held(), [])
  assert.is(write([web, other], submit('shop/web')), '2 copies')
  assert.is(write([web], submit('db')), 'version-mismatch')
  const ifStamp = view.documents()[1]!.stamp
  assert.is(write([{ ...web, body: { text: 'second' }, ifStamp }]), '2 copies')
  assert.equal(held(), ['door:other=x', 'shop/web=second', 'job shop/web'])
  assert.not.match(JSON.stringify([...view.records()].map(snapshotRecord)), 'second')
  ask({ type: 'delete-job', job: 'shop/web', ifMatch: null, copies: null })
  assert.equal(held(), ['door:other=x'])
})

together('what does not fit into one message or one record is refused', () => {
  const { write, view } = cluster()
  const text = 'x'.repeat(limits.documentLength)
  const parts = Array.from({ length: 9 }, (_, i) => ({ name: `door:${i}`, body: { text } }))
  assert.is(write(parts), 'invalid')
  assert.is(write(parts.slice(1)), '2 copies')
  assert.is(view.documents().length, 8)
  assert.is(write([{ name: 'door:large', body: { text: `${text}x` } }]), 'invalid')
})

together.run()
