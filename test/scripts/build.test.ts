import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from '../../scripts/cluster/checkout.ts'

const test = suite('scripts/build')

test('the built core makes the same trace as its sources', () => {
  const traceOf = (main: string) => {
    const args = ['sim', '--scenario', 'bad-release', '--members', '10', '--seed', '1']
    const printed = execFileSync(process.execPath, ['--no-warnings', join(root, main), ...args])
    return /^trace.*/m.exec(String(printed))![0]
  }
  assert.is(traceOf('dist/sim/main.js'), traceOf('sim/main.ts'))
})

test.run()
