/** The conditions of host state. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  repaired: {
    code: 'host-state-repaired',
    severity: 'warning',
    scope: 'admin',
    meaning:
      'The node restored firewall rules, routes, links, sysctls or cgroup limits that another program changed.',
    remedy:
      'If this repeats, find the program that changes them, such as a firewall reload (docs/operations/host-state.md).',
  },
  failed: {
    code: 'host-state-failed',
    severity: 'problem',
    meaning: 'The node cannot restore its firewall rules, routes, links or sysctls.',
    remedy: 'Fix the error in the message. The node retries every five seconds.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
