/** A member that was only heard of, and has no record, does not stay a steward. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../../protocol/base/config.ts'
import { joiningMs } from '../../../../protocol/membership/claim-intake.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const weights = suite('placement/ring-weights')

weights('no invented member stays a steward, however many an agent has believed', () => {
  const agents = new Agents()
  for (const member of 'abc') agents.start(member)
  agents.advance(joiningMs + 5000)
  const updates = Array.from({ length: 1000 }, (_, i) => ({
    member: `invented-${i}`,
    incarnation: 1,
    state: 'alive' as const,
  }))
  const message = { type: 'claim', updates } as const
  for (const member of 'ab') agents.tell(member, { type: 'message-received', from: 'c', message })
  agents.advance(defaultConfig.unknownMemberMs + 1000)
  const view = agents.core('a').view()
  const stewards = new Set(Array.from({ length: 200 }, (_, i) => view.stewardOf(`job-${i}`)))
  assert.equal([...stewards].sort(), ['a', 'b', 'c'])
})

weights.run()
