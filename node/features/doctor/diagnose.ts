/** Judges the facts of a cluster by all rules. It is pure, so a snapshot is judged like a living cluster. */

import { clusterRules } from './rules/cluster.ts'
import { expiryRules } from './rules/expiry.ts'
import { type Facts, type Finding, findingsMax } from './rules/facts.ts'
import { blockedPaths, withFirewall } from './rules/firewalls.ts'
import { jobRules } from './rules/jobs.ts'
import { machineRules } from './rules/machine.ts'
import { meshRules } from './rules/mesh.ts'
import { jobsDown } from './rules/outages.ts'
import { reachRules } from './rules/reach.ts'
import { relayRules } from './rules/relays.ts'
import { shardRules } from './rules/shards.ts'
import { waitRules } from './rules/waits.ts'

const rules = [
  ...reachRules,
  ...relayRules,
  ...meshRules,
  blockedPaths,
  ...machineRules,
  ...clusterRules,
  ...jobRules,
  ...expiryRules,
  ...shardRules,
]

/** The findings of a report, which has a limit for the jobs and routes of each cause. */
export function diagnose(facts: Facts): Finding[] {
  const counts = new Map<string, number>()
  return allFindings(facts).filter(({ cause, job, host }) => {
    if (job === undefined && host === undefined) return true
    counts.set(cause, (counts.get(cause) ?? 0) + 1)
    return counts.get(cause)! <= findingsMax
  })
}

/** Nodes that have left on purpose, or were revoked, matter only if a job waits for them. */
export function allFindings(facts: Facts): Finding[] {
  const nodes = facts.nodes.filter(({ state, isRevoked }) => state !== 'left' && !isRevoked)
  const findings = [
    // A service that is down comes before all other warnings.
    ...jobsDown(facts),
    ...rules.flatMap((rule) => rule({ ...facts, nodes })).map((each) => withFirewall(each, facts)),
    ...waitRules.flatMap((rule) => rule(facts)),
  ]
  const isWarning = ({ severity }: Finding) => Number(severity === 'warning')
  return findings.sort((a, b) => isWarning(a) - isWarning(b))
}
