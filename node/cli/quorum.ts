/** `--quorum`, for the commands whose routes take `?quorum=true`. */
import { Option } from 'commander'
import { CommandFailure } from '../client/failure.ts'

export interface QuorumOptions {
  readonly quorum?: boolean
}

export function quorumOption(): Option {
  return new Option(
    '--quorum',
    'make the request linearizable; it fails without a quorum of the voters',
  )
}

export function quorumQuery({ quorum }: QuorumOptions): { quorum?: string } {
  return quorum ? { quorum: 'true' } : {}
}

/** For a form of the command that cannot give this guarantee. */
export function refuseQuorum({ quorum }: QuorumOptions, what: string): void {
  if (quorum) throw new CommandFailure(`--quorum does not work with ${what}`)
}
