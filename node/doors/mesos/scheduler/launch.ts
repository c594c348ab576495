/** Makes the job of a task or of a task group that was accepted, checks it against the token, and writes it. */
import { limits } from '../../../../protocol/base/limits.ts'
import { check, type Issue } from '../../../../protocol/base/schema.ts'
import { type Change, commandOf } from '../../../../protocol/frameworks/changes.ts'
import { launching, pinnedJob } from '../../../../protocol/frameworks/launch.ts'
import type { Task } from '../../../../protocol/frameworks/records.ts'
import type { Status } from '../../../../protocol/frameworks/status.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import { callerOf, forbidden } from '../../../access/caller.ts'
import { requireJobAllowed } from '../../../access/job-reach.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { warn } from '../../dcos/http/call.ts'
import { asJson, Notes } from '../../dcos/translate/dialect.ts'
import { toDuration } from '../../values.ts'
import { programOf } from '../translate/program.ts'
import { Invalid } from '../translate/resources.ts'
import type { FrameworkInfo, TaskInfo } from '../wire/messages.ts'
import { type Call, tellEnd, write } from './call.ts'
import { Unfetched } from './digests.ts'

/** The tasks are staged, and have one job. */
export interface Launch {
  readonly tasks: readonly Task[]
  readonly infos: readonly TaskInfo[]
  readonly isGroup: boolean
}

type End = Pick<Status, 'state' | 'reason' | 'message'>

/** A task's document grows by its kill and its verdict. */
const growthBytes = 4096

/** Whatever goes wrong is told to the framework as the end of the tasks. */
export async function launch(call: Call, launched: Launch): Promise<void> {
  const end = await attempt(call, launched).catch((error) => endFor(call, error, launched.isGroup))
  call.driver.wake()
  if (end === undefined) return
  for (const task of launched.tasks) {
    call.holder.unstage(task)
    tellEnd(call, task, end)
  }
}

async function attempt(call: Call, launched: Launch): Promise<End | undefined> {
  const { agent, holder } = call
  const uris = launched.infos
    .flatMap(({ command }) => command?.uris ?? [])
    .map(({ value }) => value)
  // The agent reads with the rights of its machine, and the digest lets a task have what it has read.
  if (uris.length > 0 && !callerOf(call.request).hostAccess)
    throw forbidden('the agent would fetch a file, which needs a token with --host-access')
  const digests = uris.length > 0 ? await call.digests.of(uris) : new Map<string, string>()
  if (launched.tasks.some((task) => holder.isKilled(task)))
    return { state: 'TASK_KILLED', reason: 'REASON_TASK_KILLED_DURING_LAUNCH' }
  // Another holder may have told the framework by now that there is no such task.
  if (holder.closedAt !== undefined) return { state: 'TASK_DROPPED' }
  const problem = await write(agent, commandOf([changeOf(call, launched, digests)]))
  if (problem?.code === 'invalid') throw new Invalid(issuesText(problem.issues) ?? problem.detail)
  return problem && { state: 'TASK_DROPPED', message: problem.detail }
}

function changeOf(call: Call, { tasks, infos }: Launch, digests: Map<string, string>): Change {
  const { framework } = call.holder
  const notes = new Notes()
  const around = {
    user: (framework.info as FrameworkInfo).user,
    digestOf: (uri: string) => digests.get(uri),
  }
  const programs = infos.map((info, i) =>
    programOf(info, { ...around, name: tasks[i]!.part }, notes),
  )
  const refused = notes.all.find(({ isRefusal }) => isRefusal)
  if (refused !== undefined) throw new Invalid(`${refused.path}: ${refused.text}`)
  if (!call.reply.sent) warn(call, notes.all)
  const { job: id, member, id: first } = tasks[0]!
  const placing = { id, member, labels: { 'mesos.task': first }, deadline: deadlineOf(infos) }
  const volumes = new Map(programs.flatMap((each) => each.volumes).map((each) => [each.name, each]))
  const spec = asJson({
    ...pinnedJob(
      framework,
      placing,
      programs.map(({ task }) => task),
    ),
    ...(volumes.size > 0 && { volumes: [...volumes.values()] }),
  })
  const checked = check(submittedJobSchema, spec)
  if (!checked.ok) throw new Invalid(issuesText(checked.issues))
  requireJobAllowed(callerOf(call.request), checked.value)
  const launchedAt = call.agent.backend.view().time()
  const change = launching(
    spec,
    tasks.map((task) => ({ ...task, launchedAt })),
  )
  const most = limits.documentLength - growthBytes
  if (change.documents.some(({ body }) => body!.text.length > most))
    throw new Invalid(`Starling keeps ${most} bytes of a TaskInfo. Put large data into a file.`)
  return change
}

/** A task that takes too long ends its group, so the shortest time counts. */
function deadlineOf(infos: readonly TaskInfo[]): string | undefined {
  const times = infos.flatMap(({ max_completion_time: time }) => time?.nanoseconds ?? [])
  return times.length === 0 ? undefined : toDuration(1000 * Math.ceil(Math.min(...times) / 1e9))
}

function issuesText([first]: readonly Issue[] = []): string | undefined {
  return first && `This makes no valid job: its ${first.path} ${first.message}`
}

function endFor({ agent }: Call, error: Error, isGroup: boolean): End {
  const [{ message }, of] = [error, isGroup ? 'REASON_TASK_GROUP' : 'REASON_TASK']
  if (error instanceof Invalid) return { state: 'TASK_ERROR', reason: `${of}_INVALID`, message }
  if (error instanceof RequestProblem)
    return { state: 'TASK_ERROR', reason: `${of}_UNAUTHORIZED`, message }
  if (error instanceof Unfetched)
    return { state: 'TASK_FAILED', reason: 'REASON_CONTAINER_LAUNCH_FAILED', message }
  agent.onError(error, 'the launch of a task of Mesos')
  return { state: 'TASK_ERROR', message: 'The agent failed. Its log says why.' }
}
