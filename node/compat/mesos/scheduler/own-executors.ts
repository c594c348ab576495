/** What the holder of a stream does for executors: it checks them, describes their jobs, and takes two calls. */

import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { fingerprint } from '../../../../protocol/base/hash.ts'
import { cancelling, commandOf } from '../../../../protocol/frameworks/changes.ts'
import type { Executor } from '../../../../protocol/frameworks/executors.ts'
import type { Offer } from '../../../../protocol/frameworks/offers.ts'
import type { Room } from '../../../../protocol/frameworks/room.ts'
import { executorLimits } from '../../../../protocol/frameworks/supervisor.ts'
import { withoutPlaceholders as plain } from '../../../../protocol/records/job/placeholder.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { executorMark } from '../../../api/auth/executor-variables.ts'
import { requireJobAllowed } from '../../../api/auth/job-reach.ts'
import { Refusal } from '../../shared/refusal.ts'
import { toDuration, toName } from '../../shared/values.ts'
import { toExecutor } from '../executor/messages.ts'
import { splitOf } from '../translate/lots.ts'
import { roomText, totalOf } from '../translate/resources.ts'
import { checkIds, demand, within } from '../translate/validation.ts'
import type { ExecutorInfo, Id, TaskInfo } from '../wire/messages.ts'
import { type Call, write } from './call.ts'

function find({ agent, holder }: Call, member: string, { value }: Id): Executor | undefined {
  return holder.executors.on(agent.backend.view(), member).find(({ id }) => id === value)
}

/** Returns the executor that the member has with this id, or a new one. Throws `Invalid`. */
export function executorFor(call: Call, { member, role }: Offer, given: ExecutorInfo) {
  const { id: frameworkId, key: framework, folder } = call.holder.framework
  const { type = 'CUSTOM', executor_id, framework_id = { value: frameworkId } } = given
  const info = { ...given, framework_id }
  check(info, type, frameworkId)
  const room = within('Executor uses invalid resources', () => splitOf(info.resources))
  const known = find(call, member, executor_id)
  if (known !== undefined) {
    const [before, after] = [known.info, info].map((each) => ({ ...each, resources: undefined }))
    demand(
      isDeepStrictEqual(before, after) && roomText(known) === roomText(room),
      'ExecutorInfo is not compatible with existing ExecutorInfo with same ExecutorID.',
    )
    return { executor: known, isNew: false }
  }
  const [key, id] = [fingerprint(randomUUID()), executor_id.value]
  const job = `${folder}/${toName(id.slice(0, 30))}-${key.slice(0, 8)}`
  const launchedAt = call.driver.view().time()
  return {
    executor: { framework, key, id, member, role, job, launchedAt, info, ...room },
    isNew: true,
  }
}

function check(info: ExecutorInfo & { framework_id: Id }, type: string, framework: string): void {
  const { command, shutdown_grace_period: grace } = info
  demand(type === 'CUSTOM', "'ExecutorInfo.type' must be 'CUSTOM'")
  demand(command, "'ExecutorInfo.command' must be set")
  checkIds(info, framework)
  demand(
    (grace?.nanoseconds ?? 0) >= 0,
    "ExecutorInfo's 'shutdown_grace_period' must be non-negative",
  )
}

/** A process gets its volumes and devices when it starts, so a task cannot bring any to its executor. */
export function checkWithinExecutor(room: Room): void {
  const { reserved = [] } = room
  const instead = "to an executor that runs. Put it among the executor's own resources."
  demand(!reserved.some(({ volume }) => volume), `Starling cannot add a volume ${instead}`)
  demand(
    [room, ...reserved].every(({ resources }) => resources.gpu === 0),
    `Starling cannot add a GPU ${instead}`,
  )
}

function graceMsOf({ shutdown_grace_period: grace }: ExecutorInfo): number {
  return grace ? Math.round(grace.nanoseconds / 1e6) : executorLimits.shutdownMs
}

/** Its agent adds those that only it knows. Every executor may stay while its agent starts again. */
export function environmentOf({ id, member, info }: Executor): { [variable: string]: string } {
  return {
    MESOS_FRAMEWORK_ID: plain((info as ExecutorInfo).framework_id!.value),
    ...{ MESOS_EXECUTOR_ID: plain(id), MESOS_SLAVE_ID: member },
    MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD: `${graceMsOf(info as ExecutorInfo) / 1000}secs`,
    ...{ MESOS_CHECKPOINT: '1', MESOS_RECOVERY_TIMEOUT: '15mins', [executorMark]: '2secs' },
  }
}

/**
 * Returns what the task of an executor has beyond that of a command. It hears SHUTDOWN when its job stops. The hook
 * holds back the signal for its time, and ends with it. Its first tasks run within it, so their memory counts, too.
 */
export function fieldsOfExecutor(info: ExecutorInfo, tasks: readonly TaskInfo[]) {
  const seconds = Math.ceil(graceMsOf(info) / 1000)
  return {
    ...{ beforeStop: ['sleep', String(seconds)], stopGrace: toDuration(1000 * (seconds + 1)) },
    limits: { memory: totalOf([info, ...tasks]).memory },
  }
}

/** An executor runs what it is told, so the token has to allow all that its job has. Throws 403. */
export function requireMayCommand({ agent, request }: Call, { job }: Executor): void {
  const spec = agent.backend.view().specs(job)?.spec
  if (spec !== undefined) requireJobAllowed(callerOf(request), spec)
}

export async function message(call: Call): Promise<void> {
  const { agent_id, executor_id, data } = call.body.message!
  const executor = find(call, agent_id.value, executor_id)
  if (executor === undefined) return
  requireMayCommand(call, executor)
  await toExecutor(call.agent, call.driver, executor, data)
}

export async function shutdown(call: Call): Promise<void> {
  const { agent_id, executor_id } = call.body.shutdown!
  const executor = find(call, agent_id.value, executor_id)
  const at = call.agent.backend.view().time()
  // No process plays the default executor or that of a command, so their tasks are killed.
  for (const { id, member, executor: its } of executor ? [] : call.holder.liveTasks)
    if (member === agent_id.value && (its?.id ?? id) === executor_id.value)
      call.holder.kill({ id }, { at })
  const steps = executor ? cancelling(call.agent.backend.view(), executor.job) : []
  if (steps.length === 0) return
  const problem = await write(call.agent, commandOf([{ documents: [], steps }]))
  // A job that has ended meanwhile cannot be cancelled.
  if (problem !== undefined && problem.code !== 'invalid') throw new Refusal(503, problem.detail)
}
