/** What a group of tasks passes up to its parent, in directories that stand in for control groups. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { protectSum, weighSum } from '../../../../node/tasks/runtime/limits/slice.ts'

const test = suite('slice')

function sumOf(sum: (parent: string) => void, file: string, children: readonly string[]): string {
  const parent = mkdtempSync(join(tmpdir(), 'starling-slice-'))
  try {
    writeFileSync(join(parent, file), '100\n')
    mkdirSync(join(parent, 'without-the-controller'))
    for (const [i, value] of children.entries()) {
      mkdirSync(join(parent, `task-${i}`))
      writeFileSync(join(parent, `task-${i}`, file), `${value}\n`)
    }
    sum(parent)
    return readFileSync(join(parent, file), 'utf8')
  } finally {
    rmSync(parent, { recursive: true })
  }
}

test('a parent protects the memory of its children', () => {
  assert.is(sumOf(protectSum, 'memory.low', ['4096', '8192', 'max']), '12288')
  assert.is(sumOf(protectSum, 'memory.low', []), '0')
})

test('it has their weight, within what the kernel accepts', () => {
  assert.is(sumOf(weighSum, 'cpu.weight', ['4', '39']), '43')
  assert.is(sumOf(weighSum, 'cpu.weight', []), '1')
  assert.is(sumOf(weighSum, 'cpu.weight', ['9000', '9000']), '10000')
})

test.run()
