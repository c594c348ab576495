/** Tells placement what a job needs of the network, because placement must not import the policies. */
import { addressAdvice, canHaveAddress, wantsAddress } from '../network-policy/own-address.ts'
import { isUnderPolicy, type PolicyRecords } from '../network-policy/restrictions.ts'
import type { NetworkWishes } from '../placement/state/context.ts'
import type { JobSpec } from '../records/job/job.ts'

export function networkWishesOf(spec: JobSpec, records: PolicyRecords): NetworkWishes {
  const isRestricted = isUnderPolicy(spec, records)
  return {
    isUnderPolicy: isRestricted,
    wantsAddress: wantsAddress(spec, isRestricted),
    unenforceable: isRestricted && !canHaveAddress(spec) ? addressAdvice : undefined,
  }
}
