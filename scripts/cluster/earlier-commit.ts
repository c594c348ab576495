/**
 * Builds an earlier commit from the history of this checkout, so that its agents can run beside those of today. It gets
 * the libraries and the Node.js of its own lock file, because users upgrade from those.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './checkout.ts'

const stepMs = 300_000
const installations = join(root, '.starling/earlier')

/** False in a shallow clone, and where there is no git. */
export function hasCommit(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status === 0
}

/** Builds it in the directory, which the caller removes. Returns its `scripts/starling`. */
export function buildCommit(commit: string, directory: string): string {
  unpack(commit, directory)
  symlinkSync(installDependencies(commit), join(directory, 'node_modules'))
  // The first release ran from its sources.
  if (existsSync(join(directory, 'scripts/build.mjs'))) run(directory, 'node', 'scripts/build.mjs')
  return join(directory, 'scripts/starling')
}

/** Returns the commit's `node_modules`. The first call needs the npm registry, so make it outside a sealed network. */
export function installDependencies(commit: string): string {
  const home = join(installations, commit)
  if (!existsSync(home)) {
    mkdirSync(installations, { recursive: true })
    const partial = mkdtempSync(`${home}-`)
    try {
      unpack(commit, partial)
      const flags = ['--no-save', '--ignore-scripts', '--include=dev', '--include=optional']
      run(partial, 'npm', 'install', '--prefix', partial, ...flags)
      renameSync(partial, home)
    } finally {
      rmSync(partial, { recursive: true, force: true })
    }
  }
  return join(home, 'node_modules')
}

function unpack(commit: string, directory: string): void {
  const archive = join(directory, 'sources.tar')
  mkdirSync(directory, { recursive: true })
  run(root, 'git', 'archive', '--output', archive, commit)
  run(directory, 'tar', '-xf', archive)
  rmSync(archive)
}

function run(cwd: string, program: string, ...args: string[]): void {
  const env = { ...process.env, PATH: `${cwd}/node_modules/.bin:${process.env.PATH}` }
  execFileSync(program, args, { cwd, env, timeout: stepMs, stdio: 'pipe' })
}
