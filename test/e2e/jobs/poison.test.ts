/** A record that crashes the core of a real agent. `scripts/trial.ts peers` does the same with three. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { survivePoison } from '../../../scripts/trials/peers/poison.ts'

const poison = suite('e2e/jobs/poison')

poison('it is set aside after two crashes and reported, and its tasks go on', async () => {
  assert.equal(await survivePoison(1), [2])
})

poison.run()
