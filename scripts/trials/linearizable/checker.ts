/** Builds the Go program in `checker/`, and runs it on a history. */
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'

export type Verdict = 'linearizable' | 'not linearizable' | 'undecided'

/** Returns the path of the program. */
export function buildChecker(): string {
  const checker = join(root, '.starling/clients/linearizability-checker')
  execFileSync('go', ['build', '-buildvcs=false', '-o', checker, '.'], {
    cwd: join(import.meta.dirname, 'checker'),
    stdio: ['ignore', 2, 2],
  })
  return checker
}

/** Prints the checker's report. */
export function check(checker: string, history: string): Verdict {
  const { status } = spawnSync(checker, [history], { stdio: 'inherit' })
  if (status === 0) return 'linearizable'
  return status === 1 ? 'not linearizable' : 'undecided'
}
