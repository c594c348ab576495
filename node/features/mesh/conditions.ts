/** The conditions of the mesh. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  unavailable: {
    code: 'mesh-unavailable',
    severity: 'problem',
    meaning: 'The mesh is on, but the node lacks what it needs, so it takes no jobs with ports.',
    remedy:
      'Run the agent as root, with iproute2, nftables, wireguard-tools, and WireGuard in the kernel or wireguard-go.',
  },
  failing: {
    code: 'mesh-failing',
    severity: 'problem',
    meaning: 'The node cannot set up its tunnel, its routes or its firewall rules.',
    remedy: 'Fix the cause that the message names. The node keeps trying.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
