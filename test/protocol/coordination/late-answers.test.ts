/** A proposer whose promises arrive after another one has continued. The test delivers each message itself. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Message } from '../../../protocol/contract/message.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const late = suite('protocol/coordination/late-answers')

interface Sent {
  readonly from: MemberId
  readonly to: MemberId
  readonly message: Message
}

function submit(seconds: string, more = {}) {
  const tasks = [{ name: 'main', process: { command: ['sleep', seconds] } }]
  const spec = { id: 'web', tasks, ...more }
  const write = { mode: 'upsert', ifMatch: null, copies: null, quorum: 'required' } as const
  return { type: 'submit-job', spec, ...write } as const
}

late('a chosen write is not refused because gossip has brought only the write after it', () => {
  const sent: Sent[] = []
  const agents = new Agents({
    onEffect: (from, effect) => effect.type === 'send' && sent.push({ from, ...effect }),
  })
  const deliver = ({ from, to, message }: Sent) =>
    agents.tell(to, { type: 'message-received', from, message })
  /** Every lock is granted, as when an arbiter is skipped. Returns the first message that `isAwaited` selects. */
  const run = (passes: (each: Sent) => boolean, isAwaited: (each: Sent) => boolean): Sent => {
    for (let ms = 0; ms < 2000; ms++, agents.advance(1))
      for (const each of sent.splice(0)) {
        const { from, to, message } = each
        if (message.type === 'lock-request') {
          const grant = { ...message, type: 'lock-response', isGranted: true, records: [] } as const
          deliver({ from: to, to: from, message: grant })
        } else if (isAwaited(each)) return each
        else if (message.type.startsWith('quorum-') && passes(each)) deliver(each)
      }
    throw new Error('the message was not sent')
  }
  const between = (pair: string) => (each: Sent) =>
    pair.includes(each.from) && pair.includes(each.to)

  for (const member of 'abc') agents.start(member)
  agents.advance(10_000)
  agents.ask('a', submit('1', { count: 0 }))
  agents.advance(5000)
  const { version } = agents.replies.splice(0)[0].reply
  agents.network.partition(['a'], ['b'], ['c'])
  sent.length = 0

  // The voters a and b accept the scale. The proposer hears only a refusal of c, and prepares again.
  const scale = { type: 'scale-job', job: 'web', count: 2, copies: null } as const
  agents.ask('a', { ...scale, ifMatch: version, quorum: 'required' })
  const accept = run(between('ab'), ({ message }) => message.phase === 'accept')
  deliver({ ...accept, to: 'b' })
  const refusal = { id: accept.message.id, isYes: false, round: 0, hasBase: true, records: [] }
  deliver({ from: 'c', to: 'a', message: { type: 'quorum-response', ...refusal } })
  const promise = run(between('ac'), ({ from, message }) => from === 'c' && message.isYes)

  // The node b completes the scale, and changes the spec.
  agents.ask('b', submit('2'))
  run(between('bc'), () => agents.replies.length > 0)
  const spec = agents.core('b').parts.replica.get(kinds.spec.key('web'))
  agents.core('a').parts.replica.joinRecords('b', [spec], agents.now, 'b')
  deliver(promise)
  agents.network.healAll()
  agents.advance(10_000)
  assert.is(agents.core('a').parts.replica.value(kinds.count.key('web')).count, 2)
  assert.equal(
    agents.replies.map(({ to, reply }) => `${to} ${reply.ok || reply.problem.code}`),
    ['b true', 'a true'],
  )
})

late.run()
