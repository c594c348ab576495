/** ACCEPT and DECLINE. The operations of a call are checked in their order, each against what the others have left. */
import { randomUUID } from 'node:crypto'
import { fingerprint } from '../../../../protocol/base/hash.ts'
import type { Executor } from '../../../../protocol/frameworks/executors.ts'
import { frameworkLimits, frameworkTimes } from '../../../../protocol/frameworks/limits.ts'
import type { Offer } from '../../../../protocol/frameworks/offers.ts'
import type { Task } from '../../../../protocol/frameworks/records.ts'
import {
  contains,
  isEnough,
  joined,
  lessened,
  noRoom,
  type Room,
  without,
} from '../../../../protocol/frameworks/room.ts'
import type { Resources } from '../../../../protocol/records/job/resources.ts'
import { noteSubjects } from '../../../api/auth/gate.ts'
import { within as atMost } from '../../../base/within.ts'
import { toName } from '../../shared/values.ts'
import { splitOf } from '../translate/lots.ts'
import { healthOf } from '../translate/ports.ts'
import { Invalid, roomText } from '../translate/resources.ts'
import { checkAlone, checkGroup, checkTask, demand, within } from '../translate/validation.ts'
import type { ExecutorInfo, Filters, Id, OfferOperation, TaskInfo } from '../wire/messages.ts'
import { type Call, tellEnd } from './call.ts'
import type { Launch } from './jobs.ts'
import { launch } from './launch.ts'
import { tellRefusal } from './operations.ts'
import { checkWithinExecutor, executorFor } from './own-executors.ts'
import { Reserving } from './reserving.ts'

/** A call is answered when its tasks are written. One whose files have to be read first is answered after this time. */
const answerMs = 3000
/** Mesos keeps no filter for longer than a year. */
const refuseMsMax = 365 * 86_400_000

export function decline(call: Call): void {
  const { offer_ids = [], filters } = call.body.decline!
  for (const { value } of offer_ids) {
    const offer = call.holder.offers.take(value)
    if (offer !== undefined) refuse(call, offer, offer, filters)
  }
}

function refuse({ driver, holder }: Call, offer: Offer, rest: Room, filters: Filters = {}): void {
  const { refuse_seconds: seconds = -1 } = filters
  const ms = seconds >= 0 ? Math.min(1000 * seconds, refuseMsMax) : frameworkTimes.refuseMs
  if (ms > 0) holder.offers.refuse(offer, rest, driver.view().time() + ms)
}

export async function accept(call: Call): Promise<void> {
  const { offer_ids = [], operations = [], filters } = call.body.accept!
  const offers = offer_ids.map(({ value }) => call.holder.offers.take(value))
  const message = offersError(offer_ids, offers)
  if (message !== undefined) {
    for (const info of operations.flatMap(tasksOf))
      drop(call, info, `Task launched with invalid offers: ${message}`)
    const why = `Operation attempted with invalid offers: ${message}`
    for (const each of operations)
      tellRefusal(call, each, { state: 'OPERATION_ERROR', message: why })
    return
  }
  const acceptance = new Acceptance(call, offers as Offer[])
  for (const operation of operations) acceptance.apply(operation)
  refuse(call, offers[0]!, without(acceptance.left, acceptance.converted), filters)
  const { launches } = acceptance
  const jobs = [...acceptance.reserving.jobs, ...launches.map(({ tasks }) => tasks[0]!.job)]
  noteSubjects(call.request, jobs.slice(0, 16))
  await acceptance.reserving.write()
  await atMost(Promise.all(launches.map((each) => launch(call, each))), answerMs, () => {})
}

function offersError(
  ids: readonly Id[],
  offers: readonly (Offer | undefined)[],
): string | undefined {
  const [first] = offers
  if (ids.length === 0) return 'No offers specified'
  for (const [i, offer] of offers.entries()) {
    const { value: id } = ids[i]!
    if (offer === undefined)
      return offers.some((each) => each?.id === id)
        ? `Duplicate offer ${id} in offer list`
        : `Offer ${id} is no longer valid`
    if (offer.member !== first!.member)
      return (
        'Aggregated offers must belong to one single agent. ' +
        `Offer ${id} uses agent ${offer.member} and agent ${first!.member}`
      )
    if (offer.role !== first!.role)
      return (
        'Aggregated offers must be allocated to the same role. ' +
        `Offer ${id} uses role '${offer.role}' but another is using role '${first!.role}'`
      )
  }
  return undefined
}

function tasksOf({ launch, launch_group }: OfferOperation): TaskInfo[] {
  return launch?.task_infos ?? launch_group?.task_group.tasks ?? []
}

function named({ task_id, agent_id }: TaskInfo) {
  return { id: task_id.value, member: agent_id.value }
}

function drop(call: Call, info: TaskInfo, message: string): void {
  tellEnd(call, named(info), { state: 'TASK_DROPPED', reason: 'REASON_INVALID_OFFERS', message })
}

interface Checked {
  /** This is what each task takes, and what their executor does. */
  readonly rooms: readonly Room[]
  readonly own: Room
  /** It is set for an executor of the framework's own. */
  readonly executor?: Executor
  readonly isNew?: boolean
}

class Acceptance {
  readonly launches: Launch[] = []
  /** This is what the operations so far have left of the offers. */
  left: Room
  /** The operations have made this, so the filter of the call is not meant for it. */
  converted = noRoom
  readonly reserving: Reserving
  /** These are what the member has free now and what the quota allows, which may be less than was offered. */
  #free: Room
  #allowed: Resources
  #tasksLeft: number
  readonly #call: Call
  readonly #offer: Offer

  constructor(call: Call, offers: readonly Offer[]) {
    const rooms = call.driver.frameworks.rooms(call.agent.backend.view())
    this.#call = call
    this.#offer = offers[0]!
    this.reserving = new Reserving(call, this.#offer, rooms)
    this.left = offers.reduce(joined, noRoom)
    this.#free = rooms.of(this.#offer.member) ?? noRoom
    this.#allowed = rooms.leftTo(call.holder.framework.folder)
    this.#tasksLeft = frameworkLimits.tasksPerFramework - call.holder.liveTasks.length
  }

  apply(operation: OfferOperation): void {
    if (operation.type === 'LAUNCH')
      for (const info of operation.launch?.task_infos ?? []) this.#launch([info])
    else if (operation.type !== 'LAUNCH_GROUP') this.#convert(operation)
    else if (tasksOf(operation).length > 0)
      this.#launch(tasksOf(operation), operation.launch_group?.executor)
  }

  #convert(operation: OfferOperation): void {
    const conversion = this.reserving.apply(operation, (need) => {
      demand(contains(this.left, need), `${roomText(this.left)} does not contain ${roomText(need)}`)
      demand(contains(this.#free, need), this.#outdated)
    })
    if (conversion === undefined) return
    const { consumed, converted } = conversion
    this.left = joined(without(this.left, consumed), converted)
    this.#free = joined(without(this.#free, consumed), converted)
    this.converted = joined(without(this.converted, consumed), converted)
  }

  get #outdated(): string {
    return `The offer is no longer valid: its agent has only ${roomText(this.#free)} free`
  }

  /** `group` is the executor of a task group. */
  #launch(infos: readonly TaskInfo[], group?: ExecutorInfo): void {
    const call = this.#call
    try {
      const checked = this.#check(infos, group)
      const need = checked.rooms.reduce(joined, checked.own)
      const lack = this.#lack(need, infos.length) ?? this.#stage(infos, checked, need, group)
      if (lack !== undefined) for (const info of infos) drop(call, info, lack)
    } catch (error) {
      if (!(error instanceof Invalid)) throw error
      const reason = group ? 'REASON_TASK_GROUP_INVALID' : 'REASON_TASK_INVALID'
      for (const info of infos)
        tellEnd(call, named(info), { state: 'TASK_ERROR', reason, message: error.message })
    }
  }

  /** No process plays the default executor, so what that asks for stays free, except for its persistent volumes. */
  #check(infos: readonly TaskInfo[], group: ExecutorInfo | undefined): Checked {
    const { holder } = this.#call
    const ids = new Set<string>()
    const isTaken = (id: string) => holder.task(id) !== undefined || ids.size === ids.add(id).size
    const rooms = infos.map((info) => {
      const checked = () => checkTask(info, this.#offer.member, isTaken)
      return group ? within(`Task '${info.task_id.value}' is invalid`, checked) : checked()
    })
    if (group === undefined) checkAlone(infos[0]!)
    else checkGroup(group, infos, holder.framework.id)
    const custom = group?.type === 'DEFAULT' ? undefined : (group ?? infos[0]!.executor)
    const found = custom && executorFor(this.#call, this.#offer, custom)
    const asked = found
      ? found.isNew
        ? found.executor
        : noRoom
      : within('Executor uses invalid resources', () => splitOf(group?.resources))
    if (found) rooms.forEach(checkWithinExecutor)
    const own = found ? asked : { ...noRoom, reserved: asked.reserved?.filter((lot) => lot.volume) }
    const total = rooms.reduce(joined, asked)
    if (contains(this.left, total)) return { rooms, own, ...found }
    const who = group ? 'task group and its executor are' : 'task and its executor is'
    throw new Invalid(
      `Total resources ${roomText(total)} required by ${who} more than available ${roomText(this.left)}`,
    )
  }

  /** Returns why the tasks cannot have what was offered. */
  #lack(need: Room, count: number): string | undefined {
    if (count > this.#tasksLeft)
      return `A framework may have ${frameworkLimits.tasksPerFramework} tasks whose ends it has not acknowledged`
    if (!contains(this.#free, need)) return this.#outdated
    if (isEnough(this.#allowed, need.resources)) return undefined
    return `The offer is no longer valid: ${this.#call.holder.framework.folder} is at the limit of its quota`
  }

  /** Returns why the tasks cannot have the reserved resources that they name. */
  #stage(
    infos: readonly TaskInfo[],
    { rooms, own, executor, isNew }: Checked,
    need: Room,
    group?: ExecutorInfo,
  ): string | undefined {
    const { holder, agent } = this.#call
    const { ledger } = this.reserving
    const share = ledger.take(rooms.reduce(joined, executor ? noRoom : own).reserved ?? [])
    const ownShare = share && ledger.take((executor && own.reserved) || [])
    if (share === undefined || ownShare === undefined) return this.#outdated
    const [{ member, role }, { key: framework, folder }] = [this.#offer, holder.framework]
    const keys = infos.map(() => fingerprint(randomUUID()))
    const named = group && !executor ? group.executor_id : infos[0]!.task_id
    const job = `${folder}/${nameOf(named)}-${keys[0]!.slice(0, 8)}`
    const names = infos.map(({ task_id }) => nameOf(task_id))
    const tasks = infos.map(
      (info, i): Task => ({
        ...{ framework, key: keys[i]!, id: info.task_id.value, member, role, job, ...rooms[i]! },
        part:
          names.indexOf(names[i]!) === names.lastIndexOf(names[i]!)
            ? names[i]!
            : `${names[i]}.${i}`,
        ...{ launchedAt: agent.backend.view().time(), acknowledged: 0 },
        info: executor ? info : keptOf(info),
        deadlineMs:
          info.max_completion_time && Math.ceil(info.max_completion_time.nanoseconds / 1e6),
        ...{ health: healthOf(info), stream: holder.framework.stream.id },
        executor: executor
          ? { id: executor.id, job: executor.job, group: group && { size: infos.length, place: i } }
          : group && { id: group.executor_id.value },
      }),
    )
    for (const task of tasks) holder.stage(task)
    if (executor && isNew) holder.executors.stage(executor)
    this.launches.push({
      tasks,
      infos,
      group,
      share,
      executor: executor && { record: executor, share: isNew ? ownShare : undefined },
    })
    this.left = without(this.left, need)
    this.#free = without(this.#free, need)
    this.#allowed = lessened(this.#allowed, need.resources)
    this.#tasksLeft -= tasks.length
    return undefined
  }
}

function nameOf({ value }: Id): string {
  return toName(value.slice(0, 30))
}

/** The job has the command, and only an executor of the framework's own could read the data. */
function keptOf({ data: _, command, ...info }: TaskInfo): TaskInfo {
  return { ...info, ...(command?.user !== undefined && { command: { user: command.user } }) }
}
