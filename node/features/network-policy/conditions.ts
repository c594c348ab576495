/** The conditions of the networks of tasks. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  rulesFailed: {
    code: 'network-rules-failed',
    severity: 'problem',
    meaning:
      'The agent cannot update the nftables rules of its tasks, so it starts no task that has its own address.',
    remedy: 'Read the error in the message. The rules need root, `nft` and a kernel with nftables.',
  },
  noAddresses: {
    code: 'mesh-addresses-unavailable',
    severity: 'warning',
    meaning:
      'The container engine cannot give mesh addresses, so the node takes no job under a network policy.',
    remedy:
      'Use a local Docker engine with root and its default bridge, or start the agent with --runtime process.',
  },
  unenforced: {
    code: 'network-policy-unenforced',
    severity: 'problem',
    meaning:
      'An instance under a network policy runs without its own address, or on a node that cannot filter its bridge.',
    remedy:
      'Run `starling why JOB` to see why it is not replaced. Load the kernel module br_netfilter if it is missing.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
