/** Each checker of the controller fuzzer fails when the code that satisfies it is taken out. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { mutations } from '../../scripts/controller-fuzzer/mutations.ts'

const test = suite('controller fuzzer without safeguards')
const fuzz = join(import.meta.dirname, '../../scripts/fuzz')
const out = mkdtempSync(join(tmpdir(), 'starling-mutations-'))
test.after(() => rmSync(out, { recursive: true }))

for (const [name, { checker, seed = 1 }] of Object.entries(mutations))
  test(`without ${name}, the checker "${checker}" fails within 1,000 seeds`, () => {
    const words = `--controllers --without ${name} --seed ${seed} --seeds 1000 --out`.split(' ')
    const { status, stdout, stderr } = spawnSync(fuzz, [...words, out], { encoding: 'utf8' })
    assert.match(stdout, `BROKEN ${checker}:`, stderr)
    assert.is(status, 1)
  })

test.run()
