import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readMessages } from '../../../../node/features/discovery/messages.ts'

const messages = suite('names/messages')

messages('the other side may go at any moment, also in the middle of a line', async () => {
  const [broken, cut] = [new PassThrough(), new PassThrough()]
  const taken: unknown[] = []
  broken.on('error', () => undefined)
  for (const stream of [broken, cut]) readMessages(stream, (message) => taken.push(message))
  assert.not.throws(() => broken.emit('error', new Error('write EPIPE')))
  cut.end('{"whole":true}\n{"who')
  await once(cut, 'close')
  assert.equal(taken, [{ whole: true }])
})

messages.run()
