import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withoutOurFiles } from '../../../../node/tasks/runtime/clean-start.ts'
import { skipIf } from '../../../skip.ts'

const start = suite('a start without the agent’s files')
const test = skipIf(!existsSync('/bin/bash') && 'there is no bash', start)

test('a program has none of the files that the database has open', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-start-'))
  const database = new ClassicLevel(directory)
  await database.open()
  try {
    const list = ['ls', '-l', '/proc/self/fd']
    const filesOf = ([program, ...rest]: readonly string[]) =>
      spawnSync(program!, rest, { encoding: 'utf8' }).stdout
    assert.match(filesOf(list), directory, 'otherwise this test says nothing')
    assert.not.match(filesOf(withoutOurFiles(list)), directory)
  } finally {
    await database.close()
    rmSync(directory, { recursive: true })
  }
})

test('the program gets its arguments, environment, files 0 to 2 and exit code as they are', () => {
  const env = { PATH: process.env.PATH, A: "it's $HOME", BASH_ENV: '/nowhere' }
  const script = 'cat; echo "$1|$A" >&2; exit 7'
  const [program, ...rest] = withoutOurFiles(['/bin/sh', '-c', script, 'x', ' a "b" '])
  const ended = spawnSync(program, rest, { env, input: 'in', encoding: 'utf8' })
  assert.equal([ended.stdout, ended.stderr, ended.status], ['in', ` a "b" |it's $HOME\n`, 7])
})

start.run()
