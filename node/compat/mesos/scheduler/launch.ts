/** Writes the job of a task or of a task group that was accepted, once its files are read. */
import { limits } from '../../../../protocol/base/limits.ts'
import { type Change, commandOf } from '../../../../protocol/frameworks/changes.ts'
import { type Executor, executorName } from '../../../../protocol/frameworks/executors.ts'
import { launching, refusedState } from '../../../../protocol/frameworks/launch.ts'
import { put, type Task, taskName } from '../../../../protocol/frameworks/records.ts'
import { isTerminal, uuidOf } from '../../../../protocol/frameworks/status.ts'
import { byMaster } from '../../../../protocol/frameworks/updates.ts'
import { callerOf, forbidden } from '../../../api/auth/caller.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { Invalid } from '../translate/resources.ts'
import type { ExecutorInfo } from '../wire/messages.ts'
import { type Call, type End, tellEnd, write } from './call.ts'
import { Unfetched } from './digests.ts'
import { executorJobOf, issuesText, type Launch, roomJobOf, tasksJobOf } from './jobs.ts'

/** A task's document grows by its kill and its verdict. */
const growthBytes = 4096

/** Whatever goes wrong is told to the framework as the end of the tasks. */
export async function launch(call: Call, launched: Launch): Promise<void> {
  const end = await inTurn(call, launched).catch((error) => endFor(call, error, !!launched.group))
  call.driver.wake()
  if (end === undefined) return
  if (launched.executor?.share) call.holder.executors.unstage(launched.executor.record)
  for (const task of launched.tasks) call.holder.unstage(task)
  if (call.holder.closedAt === undefined)
    for (const task of launched.tasks) tellEnd(call, task, end)
  else if (isTerminal(end.state)) await endingLater(call, launched.tasks, end)
}

/** The first launch on an executor writes that, too. Those that come meanwhile wait for it. */
const firstLaunches = new WeakMap<Executor, Promise<unknown>>()

function inTurn(call: Call, launched: Launch): Promise<End | undefined> {
  const { record, share } = launched.executor ?? {}
  if (record === undefined) return attempt(call, launched)
  if (share !== undefined) {
    const first = attempt(call, launched)
    firstLaunches.set(record, first)
    return first
  }
  const end = { state: 'TASK_DROPPED', message: 'Its executor could not be launched' } as const
  const first = firstLaunches.get(record)?.catch(() => end) ?? Promise.resolve()
  return first.then((failed) => (failed ? end : attempt(call, launched)))
}

async function attempt(call: Call, launched: Launch): Promise<End | undefined> {
  const { agent, holder } = call
  const { infos, executor } = launched
  const run = executor ? (executor.share ? [executor.record.info as ExecutorInfo] : []) : infos
  const uris = run.flatMap(({ command }) => command?.uris ?? [])
  // The agent reads with the rights of its machine, and the digest lets a task have what it has read.
  if (uris.length > 0 && !callerOf(call.request).hostAccess)
    throw forbidden('the agent would fetch a file, which needs a token with --host-access')
  const isKilled = () => launched.tasks.some((task) => holder.isKilled(task))
  const isOver = () => isKilled() || holder.closedAt !== undefined
  const digests = await unless(isOver, call.digests.of(uris))
  if (isKilled()) return { state: 'TASK_KILLED', reason: 'REASON_TASK_KILLED_DURING_LAUNCH' }
  // Another holder may have told the framework by now that there is no such task.
  if (digests === undefined || isOver())
    return { state: 'TASK_DROPPED', message: 'The stream has ended while its files were read' }
  const problem = await write(agent, commandOf(changesOf(call, launched, digests)))
  if (problem?.code === 'invalid') throw new Invalid(issuesText(problem.issues) ?? problem.detail)
  return problem && { state: refusedState(problem), message: problem.detail }
}

/** Resolves with undefined as soon as the work is no longer needed. A download may take minutes. */
async function unless<T>(isOver: () => boolean, work: Promise<T>): Promise<T | undefined> {
  const { promise, resolve } = Promise.withResolvers<undefined>()
  const timer = setInterval(() => isOver() && resolve(undefined), 100)
  return await Promise.race([work, promise]).finally(() => clearInterval(timer))
}

/** The next stream of the framework gets these ends, as it gets those of tasks whose members are gone. */
function endingLater({ agent, driver }: Call, tasks: readonly Task[], end: End) {
  const documents = tasks.map((task) => {
    const uuid = uuidOf(`${task.key} verdict`)
    const verdict = { ...end, ...byMaster(driver.view().time()), uuid }
    return put(taskName(task), { ...task, verdict })
  })
  return write(agent, commandOf([{ documents, steps: [] }]))
}

function changesOf(call: Call, launched: Launch, digests: Map<string, string>): Change[] {
  const { tasks, executor } = launched
  const launchedAt = call.driver.view().time()
  const spec = executor ? roomJobOf(call, launched) : tasksJobOf(call, launched, digests)
  const changes = [
    launching(
      spec,
      tasks.map((task) => ({ ...task, launchedAt })),
    ),
  ]
  if (executor?.share) {
    const { record } = executor
    const { steps } = launching(executorJobOf(call, launched, digests), [])
    changes.push({ documents: [put(executorName(record), { ...record, launchedAt })], steps })
  }
  const most = limits.documentLength - growthBytes
  if (changes.some(({ documents }) => documents.some(({ body }) => body!.text.length > most)))
    throw new Invalid(`Starling keeps ${most} bytes of a TaskInfo. Put large data into a file.`)
  return changes
}

function endFor({ agent }: Call, error: Error, isGroup: boolean): End {
  const [{ message }, of] = [error, isGroup ? 'REASON_TASK_GROUP' : 'REASON_TASK']
  if (error instanceof Invalid) return { state: 'TASK_ERROR', reason: `${of}_INVALID`, message }
  if (error instanceof RequestProblem)
    return { state: 'TASK_ERROR', reason: `${of}_UNAUTHORIZED`, message }
  if (error instanceof Unfetched)
    return { state: 'TASK_FAILED', reason: 'REASON_CONTAINER_LAUNCH_FAILED', message }
  agent.onError(error, 'the launch of a Mesos task')
  return { state: 'TASK_ERROR', message: 'The agent failed. Its log says why.' }
}
