import { existsSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { essential, isLong, pathOf } from '../../../scripts/testing/tiers.ts'

const tiers = suite('the tiers of test files')

tiers('the file of each feature exists, and npm test runs it', () => {
  const files = Object.keys(essential).map(pathOf)
  assert.equal(
    files.filter((file) => !existsSync(file) || isLong(file)),
    [],
  )
})

tiers('a name is that of one file, or of a directory', () => {
  const names = ['sim/fuzz/mixed', 'sim/fuzz/mixed-slice', 'e2e/exec/cp', 'e2e/executors']
  assert.equal(names.map(pathOf).map(isLong), [true, false, true, false])
})

tiers.run()
