/** The commands that set the quota of a folder, and that turn preemption on or off. */

import { limits } from '../base/limits.ts'
import { check } from '../base/schema.ts'
import { isSameContent, type Value } from '../base/value.ts'
import type { Problem } from '../contract/request.ts'
import { excessOf, measures, useOf } from '../placement/contention/use.ts'
import { hasOnlyRuns, type JobSpec, slotResources } from '../records/job/job.ts'
import { foldersOf, idProblem, newIdProblem } from '../records/job/job-id.ts'
import type { TaskSpec } from '../records/job/task.ts'
import { limitsOf } from '../records/job/task-limits.ts'
import { kinds } from '../records/kinds.ts'
import { defaultQuota, type Quota, submittedQuotaSchema } from '../records/quota.ts'
import { wholeCluster } from '../records/trust.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'
import { conditionProblem } from './condition.ts'

const preemptionKey = kinds.preemption.key(wholeCluster)

export const quotaRules: Rules<'set-quota' | 'set-preemption'> = {
  'set-quota': { decide: setQuota, keysOf: ({ folder }) => [kinds.quota.key(folder)] },
  'set-preemption': { decide: setPreemption, keysOf: () => [preemptionKey] },
}

function setQuota(command: CommandOf<'set-quota'>, facts: Facts): Outcome {
  const { folder, quota } = command
  const wrongName = idProblem(folder, 'folder') ?? newIdProblem(`${folder}/a`)
  if (wrongName !== undefined && folder !== defaultQuota)
    return { problem: refusal('invalid', wrongName) }
  const key = kinds.quota.key(folder)
  const isNew = quotaOf(folder, facts) === undefined
  // A client sees an unreadable record as no quota, and must be able to replace it.
  const held = isNew ? undefined : facts.record(key)
  const unmet = conditionProblem(`quota of ${folder}`, command, held)
  if (unmet !== undefined) return { problem: unmet }
  if (quota === null)
    return isNew
      ? { problem: refusal('not-found', `the folder ${folder} has no quota`) }
      : write(folder, key, null, facts)
  const checked = check(submittedQuotaSchema, quota)
  if (!checked.ok)
    return { problem: { ...refusal('invalid', 'the quota is not valid'), issues: checked.issues } }
  const problem = quotaProblem(folder, checked.value, isNew, facts) ?? olderAgents('quotas', facts)
  return problem === undefined ? write(folder, key, checked.value as Value, facts) : { problem }
}

function quotaProblem(folder: string, quota: Quota, isNew: boolean, facts: Facts) {
  if (Object.keys(quota).length === 0)
    return refusal('invalid', 'a quota needs one of limit, share, weight and maxPriority')
  if (folder === defaultQuota && quota.limit !== undefined)
    return refusal(
      'invalid',
      'default is for each folder without a quota, and can have no limit: name a folder',
    )
  const { share = {}, limit = {} } = quota
  const above = measures.find((each) => (share[each as 'cpu'] ?? 0) > (limit[each] ?? Infinity))
  if (above !== undefined)
    return refusal('invalid', `the share of ${above} is above the limit: lower it, or raise that`)
  if (isNew && facts.keys(kinds.quota.prefix).length >= limits.quotas)
    return refusal('invalid', `the cluster already has ${limits.quotas} quotas: delete one`)
  const isSystem = (id: string): boolean => facts.job(id)!.spec.type === 'system'
  const system = quota.limit && facts.jobIds(`${folder}/`).find(isSystem)
  return system ? unlimitedSystemJob(system, facts) : undefined
}

function unlimitedSystemJob(id: string, facts: Facts): Problem | undefined {
  return olderAgents(`a quota limit for the system job ${id}`, facts, 'hasNeighbours')
}

function setPreemption({ isOn }: CommandOf<'set-preemption'>, facts: Facts): Outcome {
  const problem = isOn ? olderAgents('preemption', facts) : undefined
  return problem === undefined ? write('preemption', preemptionKey, { isOn }, facts) : { problem }
}

function write(id: string, key: string, body: Value, facts: Facts): Outcome {
  const held = facts.record(key)?.body ?? null
  const accepted = { created: held === null, id, version: null }
  if (isSameContent(held, body)) return { accepted, confirm: [key] }
  return { writes: [{ key, body }], accepted: () => accepted }
}

/** An older agent would place the jobs that it looks after as if nothing were set. */
function olderAgents(
  what: string,
  facts: Facts,
  feature: 'hasQuotas' | 'hasNeighbours' = 'hasQuotas',
): Problem | undefined {
  const names = facts.keys(kinds.node.prefix).flatMap((key) => {
    const node = kinds.node.read(facts.record(key)!.body)
    const isOlder = node !== undefined && !node[feature]
    return isOlder && facts.isPresent(kinds.node.idsOf(key)[0]) ? [node.name] : []
  })
  if (names.length === 0) return undefined
  const named = names.sort().slice(0, 5).join(', ')
  return refusal('invalid', `some agents do not support ${what}: upgrade ${named} first`)
}

function quotaOf(folder: string, facts: Pick<Facts, 'record'>): Quota | undefined {
  return kinds.quota.read(facts.record(kinds.quota.key(folder))?.body ?? null)
}

/** Says why the job could never run within the limits of its folders. */
export function beyondLimits(spec: JobSpec, facts: Facts): Problem | undefined {
  for (const folder of foldersOf(spec.id)) {
    const limit = quotaOf(folder, facts)?.limit
    if (limit === undefined) continue
    const older = spec.type === 'system' && unlimitedSystemJob(spec.id, facts)
    if (older) return older
    const working = spec.tasks.filter((task) => !onlyKeepsRoom(task))
    const evasion = working.map((task) => evasionBy(task, limit)).find(Boolean)
    if (evasion !== undefined) return refusal('invalid', `the quota of ${folder} limits ${evasion}`)
    const isEmpty = spec.count === 0 && !hasOnlyRuns(spec)
    const excess = isEmpty ? undefined : excessOf(useOf(slotResources(spec)), limit)
    if (excess !== undefined)
      return refusal(
        'invalid',
        `one instance needs more than the quota of ${folder} allows (${excess} ${limit[excess]}): ` +
          'request less, or let an admin raise the limit',
      )
  }
  return undefined
}

/** Variables or files could make another program of `sleep`. */
function onlyKeepsRoom({ process, env, artifacts = [], files = [] }: TaskSpec): boolean {
  const brings = Object.keys(env).length + artifacts.length + files.length
  const [program, seconds] = process?.command ?? []
  return program === 'sleep' && seconds === `${2 ** 31 - 1}` && brings === 0
}

/** A limit counts what tasks ask for. This says how the task would take more than that from others. */
function evasionBy(task: TaskSpec, limit: NonNullable<Quota['limit']>): string | undefined {
  const { name, resources } = task
  const { cpu, cores, memory, latency } = resources
  if (limit.memory !== undefined && memory === 0)
    return `memory, and the task ${name} requests none: give it a request`
  if (limit.cpu === undefined || cores !== undefined) return undefined
  if (cpu === 0) return `CPU, and the task ${name} requests none: give it a request`
  if (latency !== 'sensitive' || (limitsOf(task).cpu || Infinity) <= cpu) return undefined
  return `CPU, and the sensitive task ${name} could take all of it: give it limits.cpu: ${cpu}, as in its request`
}
