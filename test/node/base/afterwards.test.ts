import { setImmediate as nextTurn } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Afterwards } from '../../../node/base/afterwards.ts'

const test = suite('afterwards')

test('work follows the answers and messages of its turn, and precedes the next turn', async () => {
  const done: string[] = []
  const afterwards = new Afterwards(() => done.push('error'))
  const answer = async () => {
    for (let hops = 0; hops < 20; hops++) await undefined
    done.push('answer')
  }
  setImmediate(() => {
    afterwards.add(() => done.push('first'))
    void answer()
    process.nextTick(() => done.push('message'))
    afterwards.add(() => done.push('second'))
  })
  await nextTurn()
  assert.equal(done, ['message', 'answer', 'first', 'second'])
})

test('work that was finished early is not repeated', async () => {
  let count = 0
  const afterwards = new Afterwards(() => undefined)
  afterwards.add(() => count++)
  afterwards.finish()
  assert.is(count, 1)
  await nextTurn()
  assert.is(count, 1)
})

test('an error of postponed work is reported', async () => {
  const errors: unknown[] = []
  const error = new Error('a listener failed')
  new Afterwards((each) => errors.push(each)).add(() => {
    throw error
  })
  await nextTurn()
  assert.equal(errors, [error])
})

test.run()
