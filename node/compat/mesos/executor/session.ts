/** One executor of this node: its stream, and the writes that its supervisor asks for, one after the other. */
import PQueue from 'p-queue'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { batchesOf, commandOf } from '../../../../protocol/frameworks/changes.ts'
import { allocationOf, type Executor } from '../../../../protocol/frameworks/executors.ts'
import { stored, type Task, taskName } from '../../../../protocol/frameworks/records.ts'
import { type Order, Supervisor } from '../../../../protocol/frameworks/supervisor.ts'
import type { Backend } from '../../../api/backend.ts'
import { totalOf } from '../translate/resources.ts'
import type { EventStream } from '../wire/event-stream.ts'
import type { ExecutorEvent, TaskInfo } from '../wire/messages.ts'

const heartbeatMs = 15_000

export class Session {
  readonly supervisor: Supervisor
  /** It is undefined if its document has not come yet, or has gone before this agent has started. */
  executor: Executor | undefined
  /** They were launched on it, as of the last look at all tasks. */
  tasks: readonly Task[] = []
  readonly #backend: Backend
  readonly #view: () => ClusterView
  #stream: EventStream<ExecutorEvent> | undefined
  /** It has the keys of the tasks for which the executor was last resized. */
  #size: string | undefined
  readonly #queue = new PQueue({ concurrency: 1 })
  #next: Promise<void> | undefined

  constructor(backend: Backend, view: () => ClusterView, job: string, startedAt: number) {
    this.#backend = backend
    this.#view = view
    this.supervisor = new Supervisor(job, startedAt)
  }

  /** The new stream takes the place of the old one. */
  connect(stream: EventStream<ExecutorEvent>, known: readonly Task[]): void {
    this.#stream?.end()
    this.#stream = stream
    this.supervisor.subscribe(known)
    const timer = setInterval(() => stream.send({ type: 'HEARTBEAT' }), heartbeatMs).unref()
    stream.onClose(() => {
      clearInterval(timer)
      if (this.#stream !== stream) return
      this.#stream = undefined
      this.supervisor.disconnect(this.#view().time())
    })
  }

  send(event: ExecutorEvent): void {
    this.#stream?.send(event)
  }

  end(): void {
    this.#stream?.end()
  }

  /** Resolves after a look that has begun since. Those who ask during one look share the next. */
  look(): Promise<void> {
    if (this.#queue.size === 0) this.#next = this.#queue.add(() => this.#look())
    return this.#next!
  }

  /** An executor that cannot be resized now goes on with what it has, and the next look tries again. */
  async #resize(tasks: readonly Task[]): Promise<void> {
    const own = this.executor && allocationOf(this.#view(), this.executor.job)
    const size = tasks.map(({ key }) => key).join()
    if (own?.state !== 'running' || size === this.#size) return
    const total = totalOf([this.executor!, ...tasks].map(({ info }) => info))
    const ref = { allocation: own.id, task: own.tasks[0]!.name }
    this.#size = size
    await this.#backend.resize?.(ref, total).catch(() => {
      this.#size = undefined
    })
  }

  /** What could not be written is found again by the next look. */
  async #look(): Promise<void> {
    const view = this.#view()
    const tasks = this.tasks.flatMap((task) => stored<Task>(view, taskName(task)) ?? [])
    const look = this.supervisor.look(view, tasks)
    // Its limit has to rise before it gets the tasks. It may have subscribed anew by then, and gets them again.
    const stream = this.#stream
    await this.#resize(look.admitted)
    for (const order of look.orders) stream?.send(eventOf(order))
    // A job may end by itself before it is cancelled, and that refusal must not hold back a report.
    const reports = look.changes.filter(({ documents }) => documents.length > 0)
    for (const batch of batchesOf(reports))
      if (!(await this.#backend.request(commandOf(batch, 1))).ok) return
    this.supervisor.written(look)
    for (const { task, status } of look.taken) {
      const uuid = Buffer.from(status.uuid!, 'hex').toString('base64')
      this.send({ type: 'ACKNOWLEDGED', acknowledged: { task_id: { value: task }, uuid } })
    }
    const stops = look.changes.filter((each) => !reports.includes(each))
    await Promise.all(stops.map((each) => this.#backend.request(commandOf([each], 1))))
    // A task that has ended gives back its room at once.
    if (reports.length > 0 && this.#queue.size === 0) await this.#look()
  }
}

function eventOf(order: Order): ExecutorEvent {
  if (order.type === 'shutdown') return { type: 'SHUTDOWN' }
  if (order.type === 'kill') {
    const { id, kill } = order.task
    const grace = kill?.graceMs === undefined ? undefined : { nanoseconds: 1e6 * kill.graceMs }
    const policy = grace && { kill_policy: { grace_period: grace } }
    return { type: 'KILL', kill: { task_id: { value: id }, ...policy } }
  }
  const placeOf = ({ executor }: Task) => executor!.group?.place ?? 0
  const tasks = order.tasks
    .toSorted((a, b) => placeOf(a) - placeOf(b))
    .map(({ info }) => info as TaskInfo)
  if (order.tasks[0]!.executor!.group === undefined)
    return { type: 'LAUNCH', launch: { task: tasks[0]! } }
  return { type: 'LAUNCH_GROUP', launch_group: { task_group: { tasks } } }
}
