/** The conditions of the address ranges. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  services: {
    code: 'service-range-collision',
    severity: 'warning',
    meaning: 'The machine has an address, a route or a DNS server in the range of the virtual IPs.',
    remedy: 'Restart all agents with a --service-cidr that your network does not use.',
  },
  mesh: {
    code: 'mesh-range-collision',
    severity: 'warning',
    meaning: 'The machine has an address, a route or a DNS server in the range of the mesh.',
    remedy:
      'Run `starling mesh off --wait`, and then `starling mesh on` with a --cidr that your network does not use.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
