/** These rules advise shards, and find shards that do not work. */
import { named } from '../../../base/named.ts'
import type { Facts, Finding } from './facts.ts'
import { type Rule, warning } from './rule.ts'

export const shardRules: readonly Rule[] = [shardsAdvised, shardsSuspended, shardsUnavailable]

/** Full replicas need over ten seconds to replace so many instances. */
const advisedInstances = 20_000
/** With fewer nodes, the holders and hosts of a job are most of the cluster anyway. */
const advisedNodes = 20

function shardsAdvised({ shards, nodes, jobs = [] }: Facts): Finding[] {
  if (shards?.holders !== null || nodes.length < advisedNodes) return []
  const services = jobs.filter(({ spec }) => spec.type === 'service')
  const instances = services.reduce((sum, { count }) => sum + count, 0)
  if (instances < advisedInstances) return []
  const say = `Each of ${nodes.length} nodes processes all changes of ${instances} service instances.`
  return [warning('shards-advised', say, '`starling shards --holders 3` divides that work.')]
}

function shardsSuspended({ shards }: Facts): Finding[] {
  if (!shards?.suspendedBy) return []
  const say = 'Shards are suspended, so all nodes hold all allocations.'
  return [warning('shards-suspended', say, '`starling shards` shows why.')]
}

function shardsUnavailable({ unknownJobs = [] }: Facts): Finding[] {
  if (unknownJobs.length === 0) return []
  const say = `The allocations of ${named(unknownJobs)} did not arrive, and were not checked.`
  const todo = 'Check the nodes that `starling shards JOB` lists, and any agent that is restarting.'
  return [warning('shards-unavailable', say, todo)]
}
