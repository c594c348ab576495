/** Checks the model of leases and voter changes with spin. Each rule of the protocol is needed, and all suffice. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { skipIf } from '../../skip.ts'

const model = suite('protocol/placement/leases-model')
const file = resolve('protocol/placement/strict/leases.pml')
const missing = ['spin', 'cc'].find((program) => spawnSync(program, ['-V']).error !== undefined)
const test = skipIf(missing && `${missing} is not installed`, model)

function verify(...defines) {
  const cwd = mkdtempSync(join(tmpdir(), 'starling-spin-'))
  const run = (program, ...args) => execFileSync(program, args, { cwd, encoding: 'utf8' })
  try {
    run('spin', ...defines.map((each) => `-D${each}`), '-a', file)
    run('cc', '-O1', '-DSAFETY', '-DNOREDUCE', '-o', 'pan', 'pan.c')
    return run('./pan', '-m100000', '-w22')
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

for (const [nodes, changes, rollbacks] of [
  [3, 3, 1],
  [4, 2, 0],
])
  test(`no two leases overlap with ${nodes} nodes, ${changes} changes and ${rollbacks} old disks`, () => {
    const report = verify(`N=${nodes}`, `CHANGES=${changes}`, `ROLLBACKS=${rollbacks}`)
    assert.match(report, /errors: 0\n/)
    assert.not.match(report, /too small|not completed|out of memory/i)
  })

for (const fault of ['DROP_LEFT', 'NO_FENCE', 'NO_REFUSAL', 'SWAP'])
  test(`the fault ${fault} lets two leases overlap`, () => {
    assert.match(verify('N=3', fault), /assertion violated \(guard/)
  })

for (const fault of ['OLD_VOTES', 'NO_WAIT'])
  test(`the fault ${fault} lets two leases overlap after a start from an old disk`, () => {
    assert.match(verify('N=3', 'ROLLBACKS=1', fault), /assertion violated \(guard/)
  })

model.run()
