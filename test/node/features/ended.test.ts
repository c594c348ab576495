import { randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { EndedFiles } from '../../../node/features/ended/files.ts'
import { endedLimits } from '../../../node/features/ended/shapes.ts'
import { Random } from '../../../protocol/base/random.ts'

const test = suite('the files of ended instances')
const start = Date.UTC(2026, 0, 1)
let directory: string

test.before.each(() => {
  directory = mkdtempSync(join(tmpdir(), 'starling-ended-'))
})
test.after.each(() => rmSync(directory, { recursive: true }))

async function opened(bytesMax = 50_000) {
  const files = new EndedFiles(directory, bytesMax)
  await files.open()
  return files
}

function save(files: EndedFiles, job: string, number: number, text = 'ü\u2028', fails = false) {
  async function* log() {
    yield [{ text }]
    if (fails) throw new Error('crash')
  }
  const ended = { job, allocation: `${job}.${number}`, endedAt: start + number }
  return files.save(ended, { samples: [] }, log())
}

for (const seed of [1, 2, 3])
  test(`a noisy job stays within the limit through crashes, and displaces only its own (${seed})`, async () => {
    const random = new Random(seed)
    let files = await opened()
    await save(files, 'quiet', 0)
    for (let number = 1; number <= 40; number++) {
      const text = randomBytes(1000 + random.below(20_000)).toString('base64')
      const fails = random.below(5) === 0
      await save(files, 'noisy', number, text, fails).catch(() => undefined)
      if (fails) files = await opened()
      await files.prune(start + number)
      assert.is(files.has('noisy', `noisy.${number}`), !fails)
      const sizes = readdirSync(directory).map((name) => statSync(join(directory, name)).size)
      assert.ok(sizes.reduce((a, b) => a + b) <= 50_000)
    }
    assert.equal(await Array.fromAsync(files.log('quiet.0')), [[{ text: 'ü\u2028' }]])
  })

test('copies go after seven days or with a limit of 0, and a damaged one hides no other', async () => {
  const files = await opened()
  for (const number of [1, 2, 3, 4]) await save(files, 'web', number)
  const ids = async (until: number) => (await files.list('web', until)).map((it) => it.allocation)
  assert.equal(await ids(start + 2), ['web.2', 'web.1'])
  await files.prune(start + 2 + endedLimits.keptMs)
  truncateSync(join(directory, readdirSync(directory).sort()[1]!), 5)
  assert.equal(await ids(Infinity), ['web.4', 'web.2'])
  assert.is(await files.usage('web.3'), undefined)
  assert.equal(await files.usage('web.4'), { samples: [] })
  await (await opened(0)).prune(start)
  assert.equal(readdirSync(directory), [])
})

test('of many short jobs the oldest go, within the limit on their number', async () => {
  for (let i = 0; i < endedLimits.instances; i++) {
    const key = String(i).padStart(32, '0')
    writeFileSync(join(directory, `${start + i}-${key}-${key}.jsonl.gz`), '')
  }
  const oldestFirst = readdirSync(directory).sort()
  const files = await opened()
  await save(files, 'last', 9000)
  await files.prune(start)
  assert.ok(files.has('last', 'last.9000'))
  assert.equal(readdirSync(directory).sort().slice(0, -1), oldestFirst.slice(51))
})

test.run()
