/**
 * Says which commit this program is: 8 digits, and `-dirty` if tracked files differ from it. A checkout asks git, since
 * its `dist/` outlives commits. A package and a release have it in a file, which `scripts/stamp-commit.ts` writes.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { readOrEmpty } from './attempt.ts'

/** The checkout if this runs from the sources, and `dist/` otherwise. */
const home = resolve(fileURLToPath(import.meta.url), '../../..')
const form = /^[0-9a-f]{8}(-dirty)?$/
const gitMs = 5000

/** The name of the file in `dist/`. */
export const commitFile = 'commit'

let found: { readonly commit: string | undefined } | undefined

/** Undefined if it is not known. The first answer stays, since a checkout may move on while an agent runs. */
export function ownCommit(): string | undefined {
  found ??= { commit: findCommit() }
  return found.commit
}

function findCommit(): string | undefined {
  const checkout = [home, dirname(home)].find((each) => existsSync(join(each, 'node/main.ts')))
  return (checkout === undefined ? undefined : commitOf(checkout)) ?? stampedCommit()
}

/** Undefined without git, and for sources that only lie inside of another repository. */
export function commitOf(checkout: string): string | undefined {
  if (!existsSync(join(checkout, '.git'))) return undefined
  const words = ['--no-optional-locks', 'status', '--porcelain=v2', '--branch', '-uno']
  // Variables such as GIT_DIR, which hooks set, would name another repository.
  const { PATH, HOME } = process.env
  const env = { PATH, HOME, GIT_CEILING_DIRECTORIES: dirname(checkout) }
  const git = spawnSync('git', words, { cwd: checkout, env, encoding: 'utf8', timeout: gitMs })
  if (git.status !== 0) return undefined
  const [, commit] = /^# branch\.oid ([0-9a-f]{8})/m.exec(git.stdout) ?? []
  return commit !== undefined && /^[^#\n]/m.test(git.stdout) ? `${commit}-dirty` : commit
}

function stampedCommit(): string | undefined {
  return form.exec(readOrEmpty(join(home, commitFile)).trim())?.[0]
}
