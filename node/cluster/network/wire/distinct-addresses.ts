/** Chooses the addresses of a member that are worth a connection from this machine. */
import { networkInterfaces } from 'node:os'
import { attempt } from '../../../base/attempt.ts'
import type { HostPort } from './address.ts'

/** Addresses of one agent that are tried. */
export const addressesMax = 4

/**
 * Leaves out the addresses at which another process than the member's would answer. Many machines have the same
 * address on a Docker bridge, so addresses of this machine count only if the member has no others.
 */
export function distinctAddresses(
  addresses: readonly HostPort[],
  own: HostPort,
  local: readonly string[],
): HostPort[] {
  const remote = addresses.filter(({ host }) => !local.includes(host))
  if (remote.length > 0) return remote
  const isEverywhere = own.host === '0.0.0.0' || own.host === '::'
  return addresses.filter(
    ({ host, port }) => port !== own.port || !(isEverywhere || host === own.host),
  )
}

export function localHosts(): string[] {
  // The call needs a file descriptor. Without one, the knock fails too.
  return (
    attempt(() =>
      Object.values(networkInterfaces()).flatMap((all = []) => all.map((each) => each.address)),
    ) ?? []
  )
}
