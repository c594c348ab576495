/**
 * Agents need Linux, while the command line and the simulator do not. The scripts that run before any TypeScript can
 * (`setup.mjs`, `install.sh` and the single file) have the same sentence, and a test compares them.
 */
import { AgentError } from './errors.ts'

export const needsLinux =
  'Starling agents need Linux: use a Linux machine, or the container image starling:VERSION, which ' +
  'scripts/release.ts builds (see docs/operations/install.md).'

export function requireLinux(): void {
  if (process.platform !== 'linux') throw new AgentError('needs-linux', needsLinux)
}
