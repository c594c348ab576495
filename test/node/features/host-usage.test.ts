import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readSamples, writeSample } from '../../../node/features/host-usage/ring-file.ts'

const test = suite('the history of a host')
const hourMs = 3_600_000
const sampleAt = (hour: number) => ({
  at: Date.UTC(2026, 0, 1) + hour * hourMs,
  load: 1.25,
  memory: hour,
  disk: 9,
})
let path: string

test.before.each(() => {
  path = join(mkdtempSync(join(tmpdir(), 'starling-host-')), 'host-usage')
})
test.after.each(() => rmSync(join(path, '..'), { recursive: true }))

test('has the last seven days in a file that stops growing', async () => {
  assert.equal(await readSamples(path, 0, sampleAt(0).at), [])
  const all = Array.from({ length: 100 }, (_, i) => sampleAt(5 * i))
  for (const sample of all) await writeSample(path, sample)
  assert.equal(await readSamples(path, 0, all.at(-1)!.at), all.slice(-34))
  assert.equal(await readSamples(path, all[90]!.at, all[92]!.at), all.slice(90, 93))
  assert.ok(statSync(path).size <= 158 * 1024)
})

test('skips a damaged row and a torn end', async () => {
  for (const hour of [0, 1, 2]) await writeSample(path, sampleAt(hour))
  const bytes = readFileSync(path)
  bytes[1]! ^= 2
  writeFileSync(path, bytes.subarray(0, -3))
  assert.equal(await readSamples(path, 0, sampleAt(3).at), [sampleAt(1)])
})

test.run()
