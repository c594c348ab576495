/** Installs the deb on two emulated Debian servers, and treats them as their admin would. steps.sh has the steps. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'

export function tryServers(): boolean {
  const home = join(root, '.starling/servers')
  const passes = (program: string, ...words: string[]): boolean =>
    spawnSync(program, [...words, home], { cwd: root, stdio: 'inherit' }).status === 0
  return (
    passes(join(import.meta.dirname, 'prepare.sh'), process.execPath) &&
    passes('scripts/testbed/sealed.sh', join(import.meta.dirname, 'steps.sh'))
  )
}
