/** Makes the jobs of tasks and executors, and checks them against the token. Each function throws `Invalid`. */
import { check, type Issue } from '../../../../protocol/base/schema.ts'
import type { Executor } from '../../../../protocol/frameworks/executors.ts'
import { idleTask, type Placing, pinnedJob } from '../../../../protocol/frameworks/launch.ts'
import type { Share } from '../../../../protocol/frameworks/ledger.ts'
import type { Task } from '../../../../protocol/frameworks/records.ts'
import { fieldsOf } from '../../../../protocol/frameworks/reservation-jobs.ts'
import { volumeNameOf } from '../../../../protocol/frameworks/reservations.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { requireJobAllowed } from '../../../api/auth/job-reach.ts'
import { Notes } from '../../shared/conversion.ts'
import { asJson } from '../../shared/json.ts'
import { translatedJobSchema } from '../../shared/translated-job.ts'
import { warn } from '../../shared/warning-headers.ts'
import { type Around, type Persistent, programOf, type Runnable } from '../translate/program.ts'
import { Invalid, roomOf } from '../translate/resources.ts'
import type { ExecutorInfo, FrameworkInfo, TaskInfo } from '../wire/messages.ts'
import type { Call } from './call.ts'
import { environmentOf, fieldsOfExecutor, requireMayCommand } from './own-executors.ts'

/** The tasks are staged, and have one job. */
export interface Launch {
  readonly tasks: readonly Task[]
  readonly infos: readonly TaskInfo[]
  /** This is the executor of a task group. */
  readonly group: ExecutorInfo | undefined
  readonly share: Share
  /** This is an executor of the framework's own. It has a share only if it begins with these tasks. */
  readonly executor: { readonly record: Executor; readonly share: Share | undefined } | undefined
}

type Digests = ReadonlyMap<string, string>

export function tasksJobOf(call: Call, launched: Launch, digests: Digests): object {
  const { tasks, infos, group, share } = launched
  const around = { persistent: persistentOf(share, group ? [group, ...infos] : infos) }
  const given = infos.map((info, i) => [info, { ...around, name: tasks[i]!.part }] as const)
  return jobOf(call, placingOf(launched), programsOf(call, given, digests), share)
}

/** The tasks run within their executor. Their job only takes their room, so its process needs no host access. */
export function roomJobOf(call: Call, launched: Launch): object {
  const { tasks, infos, share, executor } = launched
  requireMayCommand(call, executor!.record)
  const programs = infos.map(({ resources }, i) => {
    return { task: idleTask(tasks[i]!.part, roomOf(resources)), volumes: [] }
  })
  return jobOf(call, placingOf(launched), programs, share, { hostAccess: true })
}

export function executorJobOf(call: Call, launched: Launch, digests: Digests): object {
  const [executor, share] = [launched.executor!.record, launched.executor!.share!]
  const [{ job: id, member }, info] = [executor, executor.info as ExecutorInfo]
  const around = {
    name: 'executor',
    env: environmentOf(executor),
    persistent: persistentOf(share, [info]),
  }
  const programs = programsOf(call, [[info, around]], digests).map(({ task, volumes }) => {
    return { task: { ...task, ...fieldsOfExecutor(info, launched.infos) }, volumes }
  })
  return jobOf(call, { id, member, labels: { 'mesos.executor': executor.id } }, programs, share)
}

function placingOf({ tasks }: Launch): Placing {
  const { job: id, member, id: first } = tasks[0]!
  return { id, member, labels: { 'mesos.task': first } }
}

function persistentOf({ volumes }: Share, users: readonly Runnable[]): Persistent {
  const byId = new Map(volumes.map((each) => [each.volume!.id, volumeNameOf(each)]))
  const paths = users
    .flatMap(({ resources = [] }) => resources)
    .flatMap(({ disk }) =>
      disk?.persistence
        ? [[disk.volume!.container_path, byId.get(disk.persistence.id)!] as const]
        : [],
    )
  return { byId, byPath: new Map(paths) }
}

function programsOf(
  call: Call,
  given: readonly (readonly [Runnable, Omit<Around, 'user' | 'digestOf'>])[],
  digests: Digests,
) {
  const notes = new Notes()
  const { user } = call.holder.framework.info as FrameworkInfo
  const digestOf = (uri: string) => digests.get(uri)
  const programs = given.map(([info, around]) =>
    programOf(info, { ...around, user, digestOf }, notes),
  )
  const refused = notes.all.find(({ isRefusal }) => isRefusal)
  if (refused !== undefined) throw new Invalid(`${refused.path}: ${refused.text}`)
  if (!call.reply.sent) warn(call, notes.all)
  return programs
}

function jobOf(
  call: Call,
  placing: Placing,
  programs: readonly { readonly task: object; readonly volumes: readonly { name: string }[] }[],
  share: Share,
  rights: { readonly hostAccess?: true } = {},
): object {
  const { volumes: lent, ...fields } = fieldsOf(share)
  // A persistent volume takes the place of an empty one with its name.
  const all = [...programs.flatMap(({ volumes }) => volumes), ...lent]
  const volumes = [...new Map(all.map((each) => [each.name, each])).values()]
  const tasks = programs.map(({ task }) => task)
  const spec = asJson({
    ...{ ...pinnedJob(call.holder.framework, placing, tasks), ...fields },
    ...(volumes.length > 0 && { volumes }),
  })
  const checked = check(translatedJobSchema, spec)
  if (!checked.ok) throw new Invalid(issuesText(checked.issues))
  requireJobAllowed({ ...callerOf(call.request), ...rights }, checked.value)
  return spec
}

export function issuesText([first]: readonly Issue[] = []): string | undefined {
  return first && `This does not translate to a valid job: its ${first.path} ${first.message}`
}
