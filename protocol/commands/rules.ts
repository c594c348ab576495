/** The rules of all commands. A new resource has a file with its own, which is named here. */

import { accessTokenRules } from './access-token.ts'
import { allocationRules } from './allocation.ts'
import { batchRules } from './batch.ts'
import type { CommandOf, CommandType, Facts, Outcome, Rule, Rules } from './command.ts'
import { conflictRules } from './conflict.ts'
import { deploymentRules } from './deployment.ts'
import { jobRules } from './job.ts'
import { joinTokenRules } from './join-token.ts'
import { meshRules } from './mesh.ts'
import { networkPolicyRules } from './network-policy.ts'
import { nodeRules } from './node.ts'
import { quotaRules } from './quota.ts'
import { readRules } from './read.ts'
import { rebalanceRules } from './rebalance.ts'
import { restoreRules } from './restore.ts'
import { secretRules } from './secret.ts'
import { shardRules } from './shards.ts'
import { togetherRules } from './together.ts'
import { trustRules } from './trust.ts'
import { upgradeRules } from './upgrade.ts'
import { variableRules } from './variable.ts'
import { volumeRules } from './volume.ts'

const rules: Rules<CommandType> = {
  ...jobRules,
  ...deploymentRules,
  ...batchRules,
  ...nodeRules,
  ...meshRules,
  ...joinTokenRules,
  ...trustRules,
  ...accessTokenRules,
  ...upgradeRules,
  ...rebalanceRules,
  ...allocationRules,
  ...secretRules,
  ...variableRules,
  ...volumeRules,
  ...restoreRules,
  ...quotaRules,
  ...shardRules,
  ...networkPolicyRules,
  ...readRules,
  ...conflictRules,
  ...togetherRules({ decide, keysOf }),
}

export const commandTypes = Object.keys(rules) as readonly CommandType[]

function ruleOf<Type extends CommandType>({ type }: { readonly type: Type }): Rule<Type> {
  return rules[type]
}

export function decide<Type extends CommandType>(command: CommandOf<Type>, facts: Facts): Outcome {
  return ruleOf<Type>(command).decide(command, facts)
}

export function keysOf<Type extends CommandType>(command: CommandOf<Type>): readonly string[] {
  return ruleOf<Type>(command).keysOf(command)
}
