import { once } from 'node:events'
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readEntries } from '../../../../node/base/archive/entries.ts'
import { TarWriter, tarOf } from '../../../../node/base/archive/tar.ts'

const test = suite('archive/tar')
const content = Buffer.alloc(200_000)
const files = (count) => Array.from({ length: count }, (_, i) => [{ name: `${i}` }, content])

/** The library reports the errors of its entries in later ticks. */
async function uncaughtDuring(work) {
  const errors = []
  const collect = (error) => errors.push(error.message)
  process.on('uncaughtException', collect)
  await work()
  await nextTurn()
  process.off('uncaughtException', collect)
  return errors
}

test('a reader may leave while entries wait', async () => {
  const errors = await uncaughtDuring(async () => {
    const archive = tarOf(files(10))
    await once(archive, 'readable')
    archive.destroy()
  })
  assert.equal(errors, [])
})

for (const [kind, header, parts] of [
  ['files', { size: content.length }, [content]],
  ['directories', { type: 'directory' }, []],
])
  test(`a writer of ${kind} waits for its reader, and fails when that leaves`, async () => {
    const errors = await uncaughtDuring(async () => {
      const writer = new TarWriter()
      let added = 0
      const writing = (async () => {
        for (; added < 10_000; added++) await writer.add({ name: `${added}`, ...header }, parts)
      })().catch((error) => error)
      while (!writer.out.writableNeedDrain) await nextTurn()
      await nextTurn()
      assert.ok(added < 1000, `${added} entries are in memory`)
      writer.out.destroy(new Error('gone'))
      assert.instance(await writing, Error)
    })
    assert.equal(errors, [])
  })

test('a directory has no content, even if its header has a size', async () => {
  const bytes = await buffer(tarOf([[{ name: 'd', type: 'directory' }], [{ name: 'd/f' }, 'x']]))
  // The checksum stays right, because one digit of the size grows and one of the mode shrinks.
  bytes[134]++
  bytes[105]--
  const seen = []
  await readEntries(Readable.from([bytes]), async ({ name, size }, entry) => {
    seen.push([name, size, await text(entry)])
  })
  assert.equal(seen, [
    ['d', 1, ''],
    ['d/f', 1, 'x'],
  ])
})

test('an archive that ends within an entry fails, whether that entry is read or not', async () => {
  const half = (await buffer(tarOf(files(1)))).subarray(0, 100_000)
  for (const visit of [(_, entry) => buffer(entry), async () => undefined])
    assert.instance(await readEntries(Readable.from([half]), visit).catch((error) => error), Error)
})

test('the last entry can fail an archive that has no end blocks', async () => {
  const unended = (await buffer(tarOf([[{ name: 'a', type: 'directory' }]]))).subarray(0, 512)
  const refuse = async (_, entry) => {
    await text(entry)
    await nextTurn()
    throw new Error('refused')
  }
  const failure = await readEntries(Readable.from([unended]), refuse).catch((error) => error)
  assert.is(failure?.message, 'refused')
})

test.run()
