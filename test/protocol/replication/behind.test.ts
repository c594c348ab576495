/** A member that hears small messages and no large ones, as behind a link with too small an MTU. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { weightOf } from '../../../protocol/base/memory.ts'
import type { Event } from '../../../protocol/contract/event.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const behind = suite('a member that gets no records')

class WithSmallMtu extends Agents {
  isSmall = false

  override tell(member: string, event: Event): void {
    const isRemote = event.type === 'message-received' || event.type === 'broadcast-received'
    if (!(this.isSmall && member === 'c' && isRemote && weightOf(event) > 8000))
      super.tell(member, event)
  }
}

behind('says so, and leaves its jobs to other stewards until it has caught up', () => {
  const agents = new WithSmallMtu()
  for (const member of ['a', 'b', 'c']) agents.start(member)
  agents.advance(5000)
  agents.isSmall = true
  const tasks = [
    {
      name: 'main',
      resources: { cpu: 10, memory: 10 },
      process: { command: ['sleep', '9'] },
      env: { A: 'x'.repeat(9000) },
    },
  ]
  for (let i = 0; i < 12; i++) agents.submit('a', { id: `job-${i}`, tasks })
  const troubles = () => agents.core('a').view().node('c')!.body!.troubles ?? []
  agents.advance(8000)
  assert.ok(agents.tasks().length < 12, 'c is the steward of some')
  agents.advance(60_000)
  assert.is(agents.tasks().length, 12)
  assert.match(troubles().join(), 'does not get their records')
  agents.isSmall = false
  agents.advance(30_000)
  assert.equal([troubles(), agents.areEqual(), agents.tasks().length], [[], true, 12])
})

behind.run()
