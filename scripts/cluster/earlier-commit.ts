/**
 * Builds an earlier commit from the history of this checkout, so that its agents can run beside those of today. It
 * downloads nothing: the commit is built with the dependencies that are installed here. So `uplot`, which only
 * earlier consoles use, is a development dependency.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './checkout.ts'

const buildMs = 300_000

/** False in a shallow clone, and where there is no git. */
export function hasCommit(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status === 0
}

/** Builds it in the directory, which the caller removes. Returns its `scripts/starling`. */
export function buildCommit(commit: string, directory: string): string {
  const run = (cwd: string, program: string, ...args: string[]) =>
    execFileSync(program, args, { cwd, timeout: buildMs, stdio: 'pipe' })
  const archive = join(directory, 'sources.tar')
  mkdirSync(directory, { recursive: true })
  run(root, 'git', 'archive', '--output', archive, commit)
  run(directory, 'tar', '-xf', archive)
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'))
  // The first release ran from its sources.
  if (existsSync(join(directory, 'scripts/build.mjs')))
    run(directory, process.execPath, 'scripts/build.mjs')
  return join(directory, 'scripts/starling')
}
