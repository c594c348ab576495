/** ACCEPT and DECLINE. The operations of a call are checked in their order, each against what the others have left. */
import { randomUUID } from 'node:crypto'
import { fingerprint } from '../../../../protocol/base/hash.ts'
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
import { noteSubjects } from '../../../access/gate.ts'
import { within as atMost } from '../../../base/within.ts'
import { toName } from '../../values.ts'
import { Invalid, roomOf, roomText } from '../translate/resources.ts'
import { checkAlone, checkGroup, checkTask, within } from '../translate/validation.ts'
import type { ExecutorInfo, Filters, Id, OfferOperation, TaskInfo } from '../wire/messages.ts'
import { type Call, tellEnd } from './call.ts'
import { type Launch, launch } from './launch.ts'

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

function refuse({ agent, holder }: Call, offer: Offer, rest: Room, filters: Filters = {}): void {
  const { refuse_seconds: seconds = -1 } = filters
  const ms = seconds >= 0 ? Math.min(1000 * seconds, refuseMsMax) : frameworkTimes.refuseMs
  if (ms > 0) holder.offers.refuse(offer, rest, agent.backend.view().time() + ms)
}

export async function accept(call: Call): Promise<void> {
  const { offer_ids = [], operations = [], filters } = call.body.accept!
  const offers = offer_ids.map(({ value }) => call.holder.offers.take(value))
  const message = offersError(offer_ids, offers)
  if (message !== undefined) {
    for (const info of operations.flatMap(tasksOf))
      drop(call, info, `Task launched with invalid offers: ${message}`)
    return
  }
  const acceptance = new Acceptance(call, offers as Offer[])
  for (const operation of operations) acceptance.apply(operation)
  refuse(call, offers[0]!, acceptance.left, filters)
  const { launches } = acceptance
  noteSubjects(
    call.request,
    launches.slice(0, 16).map(({ tasks }) => tasks[0]!.job),
  )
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

class Acceptance {
  readonly launches: Launch[] = []
  /** This is what the operations so far have left of the offers. */
  left: Room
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
    this.left = offers.reduce(joined, noRoom)
    this.#free = rooms.of(this.#offer.member) ?? noRoom
    this.#allowed = rooms.leftTo(call.holder.framework.folder)
    this.#tasksLeft = frameworkLimits.tasksPerFramework - call.holder.liveTasks.length
  }

  apply(operation: OfferOperation): void {
    if (operation.type === 'LAUNCH')
      for (const info of operation.launch?.task_infos ?? []) this.#launch([info])
    else if (operation.type === 'LAUNCH_GROUP' && tasksOf(operation).length > 0)
      this.#launch(tasksOf(operation), operation.launch_group?.executor)
  }

  /** `group` is the executor of a task group. */
  #launch(infos: readonly TaskInfo[], group?: ExecutorInfo): void {
    const call = this.#call
    try {
      const rooms = this.#check(infos, group)
      const need = rooms.reduce(joined, noRoom)
      const lack = this.#lack(need, infos.length)
      if (lack !== undefined) for (const info of infos) drop(call, info, lack)
      else this.#stage(infos, rooms, need, group)
    } catch (error) {
      if (!(error instanceof Invalid)) throw error
      const reason = group ? 'REASON_TASK_GROUP_INVALID' : 'REASON_TASK_INVALID'
      for (const info of infos)
        tellEnd(call, named(info), { state: 'TASK_ERROR', reason, message: error.message })
    }
  }

  /** Returns what each task takes. No process plays the default executor, so what that asks for stays free. */
  #check(infos: readonly TaskInfo[], group: ExecutorInfo | undefined): Room[] {
    const { holder } = this.#call
    const ids = new Set<string>()
    const isTaken = (id: string) => holder.task(id) !== undefined || ids.size === ids.add(id).size
    const rooms = infos.map((info) => {
      const checked = () => checkTask(info, this.#offer.member, isTaken)
      return group ? within(`Task '${info.task_id.value}' is invalid`, checked) : checked()
    })
    if (group === undefined) checkAlone(infos[0]!)
    else checkGroup(group, infos, holder.framework.id)
    if (group ? group.type !== 'DEFAULT' : infos[0]!.executor !== undefined)
      throw new Invalid('Starling runs no executors of a framework')
    const own = within('Executor uses invalid resources', () => roomOf(group?.resources))
    const total = rooms.reduce(joined, own)
    if (contains(this.left, total)) return rooms
    const who = group ? 'task group and its executor are' : 'task and its executor is'
    throw new Invalid(
      `Total resources ${roomText(total)} required by ${who} more than available ${roomText(this.left)}`,
    )
  }

  /** Returns why the tasks cannot have what was offered. */
  #lack(need: Room, count: number): string | undefined {
    if (count > this.#tasksLeft)
      return `A framework may have ${frameworkLimits.tasksPerFramework} tasks whose ends it has not acknowledged`
    if (!contains(this.#free, need))
      return `The offer is no longer valid: its agent has only ${roomText(this.#free)} free`
    if (isEnough(this.#allowed, need.resources)) return undefined
    return `The offer is no longer valid: ${this.#call.holder.framework.folder} is at the limit of its quota`
  }

  #stage(
    infos: readonly TaskInfo[],
    rooms: readonly Room[],
    need: Room,
    group?: ExecutorInfo,
  ): void {
    const { holder, agent } = this.#call
    const [{ member, role }, { key: framework, folder }] = [this.#offer, holder.framework]
    const keys = infos.map(() => fingerprint(randomUUID()))
    const job = `${folder}/${nameOf(group?.executor_id ?? infos[0]!.task_id)}-${keys[0]!.slice(0, 8)}`
    const names = infos.map(({ task_id }) => nameOf(task_id))
    const tasks = infos.map(
      (info, i): Task => ({
        ...{ framework, key: keys[i]!, id: info.task_id.value, member, role, job, ...rooms[i]! },
        part:
          names.indexOf(names[i]!) === names.lastIndexOf(names[i]!)
            ? names[i]!
            : `${names[i]}.${i}`,
        ...{ launchedAt: agent.backend.view().time(), acknowledged: 0, info: keptOf(info) },
        hasHealthCheck: info.health_check !== undefined,
        executor: group && { id: group.executor_id.value },
      }),
    )
    for (const task of tasks) holder.stage(task)
    this.launches.push({ tasks, infos, isGroup: group !== undefined })
    this.left = without(this.left, need)
    this.#free = without(this.#free, need)
    this.#allowed = lessened(this.#allowed, need.resources)
    this.#tasksLeft -= tasks.length
  }
}

function nameOf({ value }: Id): string {
  return toName(value.slice(0, 30))
}

/** The job has the command, and only an executor of the framework's own could read the data. */
function keptOf({ data: _, command, ...info }: TaskInfo): TaskInfo {
  return { ...info, ...(command?.user !== undefined && { command: { user: command.user } }) }
}
