/** Writes the one line that adds a machine, for the command line and the console. */
import type { NewJoinToken } from './routes.ts'

type Made = Pick<NewJoinToken, 'join' | 'token' | 'isInstalled'>

/** An agent that listens on loopback can be joined only from its own machine. */
export function isOnlyLocal({ join: [own = ''] }: Made): boolean {
  return /^(127\.|\[::1\])/.test(own)
}

export function joinLine(made: Made): string {
  const [own = ''] = made.join
  const listen = own.replace(/^.*:/, own.startsWith('[') ? '[::]:' : '0.0.0.0:')
  const words = [
    made.isInstalled && !isOnlyLocal(made) ? 'sh install.sh' : 'starling agent',
    ...(isOnlyLocal(made) ? [] : ['--listen', listen]),
    ...['--join', made.join.join(','), '--join-token', made.token],
  ]
  // A shell would take the brackets of IPv6 for a pattern.
  return words.map((word) => (word.includes('[') ? `'${word}'` : word)).join(' ')
}
