/** The commit of a checkout is the right one, or none. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commitOf } from '../../../node/base/commit.ts'

const test = suite('commit')
let folder: string

function git(...words: string[]): string {
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com']
  const env = { PATH: process.env.PATH }
  return execFileSync('git', [...author, ...words], { cwd: folder, env, encoding: 'utf8' })
}

function commit(content: string): string {
  writeFileSync(join(folder, 'tracked'), content)
  git('add', 'tracked')
  git('commit', '--quiet', '--message', content)
  return git('rev-parse', 'HEAD').slice(0, 8)
}

test.before.each(() => {
  folder = mkdtempSync(join(tmpdir(), 'starling-commit-'))
  git('init', '--quiet')
})
test.after.each(() => rmSync(folder, { recursive: true, force: true }))

test('follows HEAD, and marks changes of tracked files only', () => {
  assert.is(commitOf(folder), undefined)
  assert.is(commit('one'), commitOf(folder))
  const second = commit('two')
  writeFileSync(join(folder, 'job.yaml'), '')
  assert.is(commitOf(folder), second)
  writeFileSync(join(folder, 'tracked'), 'three')
  assert.is(commitOf(folder), `${second}-dirty`)
})

test('is not that of a repository around the sources', () => {
  commit('one')
  const inside = join(folder, 'vendor')
  mkdirSync(inside)
  assert.is(commitOf(inside), undefined)
  mkdirSync(join(inside, '.git'))
  assert.is(commitOf(inside), undefined)
})

test.run()
