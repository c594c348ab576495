/** The linter on source and tests, and the type checker on the source. Node.js strips types without checking them. */
import { spawnSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const checks = suite('static checks')

function passes(program, ...args) {
  const { status, stdout, stderr, error } = spawnSync(`node_modules/.bin/${program}`, args, {
    encoding: 'utf8',
  })
  assert.is(status, 0, error?.message ?? stdout + stderr)
}

checks('the linter accepts source and tests', () => passes('biome', 'check', '.'))

// Each further checker repeats a part of the work. One alone takes a quarter less CPU than the usual four.
checks('the type checker accepts the source', () => passes('tsc', '-p', '.', '--checkers', '1'))

checks.run()
