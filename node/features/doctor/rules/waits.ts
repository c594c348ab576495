/** These rules name the jobs that wait for absent nodes. Nodes that were stopped cleanly count, too. */

import { millisOf } from '../../../../protocol/base/id.ts'
import { majorityOf } from '../../../../protocol/base/majority.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import { isStrict } from '../../../../protocol/placement/job/strict.ts'
import { compactDuration } from '../../../client/units.ts'
import { restoreAdvice } from '../../backup/words.ts'
import { type Facts, type Finding, nameOf } from './facts.ts'
import { adviceFor, namedAbsent, quorumAtRisk } from './quorum.ts'
import { problem, type Rule, warning } from './rule.ts'

/** A failover waits for three leases of 15 s. An instance that waits longer than this needs a person. */
const leaseWaitMs = 60_000

export const waitRules: readonly Rule[] = [
  quorumAtRisk,
  singletonWaits,
  absentVolumes,
  rolledBackVolumes,
]

/** A lost quorum explains the wait of every singleton. */
function singletonWaits(facts: Facts): Finding[] {
  // The absent voters are forgotten, and `quorumAtRisk` names the nodes that matter.
  if (facts.quorum?.waitsFor !== undefined) return []
  const withoutQuorum = lostQuorum(facts)
  return withoutQuorum.length > 0 ? withoutQuorum : heldInstances(facts)
}

/** The node of an instance knows what it waits for, such as the first election or a node with an older version. */
function heldInstances({ nodes, pending = [], now = 0 }: Facts): Finding[] {
  const names = new Map(nodes.map((node) => [node.id, nameOf(node)]))
  return pending
    .filter(({ body }) => body.isStrict && body.runningSince === null && body.reason !== null)
    .map(({ member, body: { job, slot, reason, createdStamp } }) => {
      const node = names.get(member) ?? member
      const finding = now - millisOf(createdStamp) > leaseWaitMs ? problem : warning
      const say = `Instance ${slot} of the singleton job ${job} has not started on ${node}: ${reason}.`
      const todo = `Start the missing nodes. Run \`starling why ${job}\` for details.`
      return { ...finding('singleton-waits', say, todo), node, job }
    })
}

function lostQuorum(facts: Facts): Finding[] {
  const { nodes, jobs = [] } = facts
  const voters = nodes.filter(({ votes }) => votes)
  const absent = voters.filter(({ state }) => !isPresent(state))
  const [here, needed] = [voters.length - absent.length, majorityOf(voters.length)]
  if (absent.length === 0 || here >= needed) return []
  const names = namedAbsent(absent, facts)
  const todo = adviceFor(absent, facts)
  return jobs
    .filter(({ spec, waiting, live, running }) => isStrict(spec) && (waiting > 0 || live > running))
    .map(({ id }) => ({
      job: id,
      ...problem(
        'no-quorum',
        `The singleton job ${id} is waiting for ${names}: ` +
          `it needs ${needed} of ${voters.length} voters, and has ${here}.`,
        todo,
      ),
    }))
}

function rolledBackVolumes({ volumes = [], now = 0 }: Facts): Finding[] {
  return volumes
    .filter(({ isRolledBack }) => isRolledBack)
    .map(({ id, job, copiedAt }) => {
      const replace =
        copiedAt === null
          ? `\`starling volume restore ${id} FILE\` to continue from an archive`
          : `\`starling volume recover ${id}\` to continue from the snapshot from ` +
            `${compactDuration(Math.max(0, now - copiedAt))} ago, which may be older than the disk`
      const finding = problem(
        'volume-rolled-back',
        `The volume ${id} of the job ${job} has old data, because the disk of its node was rolled back.`,
        `Run ${replace}. Or run \`starling volume accept ${id}\` to keep the old data.`,
      )
      return { ...finding, job }
    })
}

function absentVolumes({ nodes, jobs = [], volumes = [], backups, now = 0 }: Facts): Finding[] {
  const waiting = new Map(jobs.filter((job) => job.waiting > 0).map(({ id, count }) => [id, count]))
  const names = new Map(nodes.map((node) => [node.id, nameOf(node)]))
  return volumes
    .filter(({ isNodeHere, isOfNode }) => !isNodeHere && !isOfNode)
    .filter(({ state }) => state !== 'left-behind' && state !== 'deleted')
    .filter(({ job, slot }) => slot < (waiting.get(job) ?? 0))
    .map(({ id, job, slot, member, copiedAt }) => {
      const node = names.get(member) ?? member
      const way =
        copiedAt === null
          ? restoreAdvice(backups, { id, job }, now)
          : `\`starling volume recover ${id}\` continues from the newest snapshot`
      const otherwise = way
        ? `If it will not come back, ${way}.`
        : 'The volume has no snapshot, so its data is only there.'
      const say = `Instance ${slot} of the job ${job} is waiting for ${node}, which has its volume ${id}.`
      return { ...problem('volume-absent', say, `Start ${node} again. ${otherwise}`), node, job }
    })
}
