/** The file with the times of a task's output. */
import { readFileSync, writeFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { textOf } from '../fixture.ts'
import { read, textIn, withLog } from './log-bed.ts'

const test = suite('times of output')

test(
  'a damaged file of times neither holds the agent up nor makes a reader fail',
  withLog(async ({ log, write, reopen }) => {
    for (const line of ['a\n', 'b\n', 'c\n']) write(line)
    await log.close()
    const sound = readFileSync(log.paths.times)
    for (let at = 0; at < sound.length; at += 8)
      for (const number of [Number.NaN, Infinity, -1, 0.5, 1e300]) {
        const damaged = Buffer.from(sound)
        damaged.writeDoubleLE(number, at)
        writeFileSync(log.paths.times, damaged)
        const again = reopen()
        const lines = await read(again)
        assert.is(textOf(lines), 'a\nb\nc\n', `${number} at byte ${at}`)
        for (const { time } of lines) assert.ok(new Date(time).getTime() >= 0)
        assert.is(await textIn(again, { tail: 1 }), 'c\n')
        await again.close()
      }
  }),
)

test.run()
