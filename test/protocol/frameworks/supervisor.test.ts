import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Change, cancelling, commandOf } from '../../../protocol/frameworks/changes.ts'
import { launching, pinnedJob } from '../../../protocol/frameworks/launch.ts'
import { frameworkLimits } from '../../../protocol/frameworks/limits.ts'
import {
  type Framework,
  put,
  reportOf,
  type Task,
  taskName,
  tasksIn,
} from '../../../protocol/frameworks/records.ts'
import { noRoom } from '../../../protocol/frameworks/room.ts'
import { type Status, uuidOf } from '../../../protocol/frameworks/status.ts'
import { executorLimits, Supervisor } from '../../../protocol/frameworks/supervisor.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const supervisor = suite('frameworks/supervisor')

/** One member with the executor `e`, and its task `t`. */
class Bed {
  readonly agents = new Agents()
  readonly orders: string[] = []
  readonly acknowledged: string[] = []
  supervisor: Supervisor

  constructor(executorCpu = 100) {
    this.agents.start('a')
    this.agents.advance(3000)
    this.supervisor = new Supervisor('e', this.view.time())
    const jobOf = (id: string, cpu: number) =>
      pinnedJob({ key: 'f' } as Framework, { id, member: 'a' }, [
        { name: 'main', process: { command: ['sleep', '1000'] }, resources: { cpu } },
      ])
    const task: Task = {
      ...{ framework: 'f', key: 'k', id: 't', member: 'a', role: '*', job: 't', part: 'main' },
      ...{ ...noRoom, launchedAt: this.view.time(), acknowledged: 0 },
      ...{ info: {}, executor: { id: 'e', job: 'e' } },
    }
    this.write(launching(jobOf('e', executorCpu), []), launching(jobOf('t', 100), [task]))
    this.after(3000)
  }

  get view() {
    return this.agents.core('a').view()
  }

  get task(): Task {
    return tasksIn(this.view)[0]!
  }

  get statuses(): readonly Status[] {
    return reportOf(this.view, this.task).statuses
  }

  write(...changes: Change[]): void {
    for (const change of changes) this.agents.ask('a', commandOf([change], 1))
    this.agents.advance(50)
  }

  change(patch: Partial<Task>): void {
    this.write({ documents: [put(taskName(this.task), { ...this.task, ...patch })], steps: [] })
  }

  report(name: string, state: Status['state'] = 'TASK_RUNNING'): void {
    const status = {
      state,
      source: 'SOURCE_EXECUTOR',
      at: 0,
      uuid: uuidOf(name),
      message: name,
    } as const
    assert.ok(this.supervisor.receive({ task: 't', status }))
  }

  exit(code: number): void {
    this.agents.exit('a', this.view.allocations({ job: 'e' })[0]!.body.id, code)
  }

  /** The supervisor looks once before that time, and three times after it. */
  after(ms = 0): void {
    for (const pauseMs of [0, ms, 100, 100]) {
      this.agents.advance(pauseMs)
      const look = this.supervisor.look(this.view, [this.task])
      this.orders.push(...look.orders.map(({ type }) => type))
      this.write(...look.changes)
      this.supervisor.written(look)
      this.acknowledged.push(...look.taken.map(({ status }) => status.message!))
    }
  }

  subscribe(known: Task[] = []): this {
    this.supervisor.subscribe(known)
    this.after()
    return this
  }

  restart(): void {
    this.supervisor = new Supervisor('e', this.view.time())
  }
}

supervisor('a task is handed over once, also across a restart of the agent', () => {
  const bed = new Bed()
  assert.equal(bed.orders, [])
  bed.subscribe().restart()
  bed.subscribe([bed.task]).report('up')
  bed.after()
  bed.restart()
  bed.report('up')
  bed.subscribe()
  assert.equal(bed.orders, ['launch'])
  assert.equal([bed.acknowledged, bed.statuses.length], [['up', 'up'], 1])
})

supervisor('a task that was lost on its way to the executor is handed over again', () => {
  const bed = new Bed().subscribe()
  bed.restart()
  assert.equal(bed.subscribe().orders, ['launch', 'launch'])
})

supervisor(
  'updates wait while the report is full, and the end of the executor comes behind them',
  () => {
    const [bed, most] = [new Bed().subscribe(), frameworkLimits.unacknowledgedPerTask]
    for (let i = 0; i < most + 2; i++) bed.report(`${i}`)
    bed.exit(1)
    bed.after()
    assert.is(bed.acknowledged.length, most)
    bed.change({ acknowledged: most })
    bed.after()
    assert.equal(
      bed.statuses.map(({ reason, message }) => reason ?? message),
      [`${most - 1}`, `${most}`, `${most + 1}`, 'REASON_EXECUTOR_TERMINATED'],
    )
    assert.equal(bed.agents.tasks(), [])
  },
)

supervisor('a task that is killed before its executor has it ends, and so does that', () => {
  const bed = new Bed()
  bed.change({ kill: { at: 1 } })
  bed.after()
  assert.is(bed.statuses[0]!.reason, 'REASON_TASK_KILLED_DURING_LAUNCH')
  assert.equal(bed.agents.tasks(), [])
})

supervisor('a new agent asks the executor to kill what that may have got earlier', () => {
  const bed = new Bed().subscribe()
  bed.restart()
  bed.change({ kill: { at: 1 } })
  bed.after()
  assert.equal(bed.subscribe([bed.task]).orders, ['launch', 'kill'])
  assert.equal(bed.statuses, [])
})

supervisor('an executor is ended if it never subscribes, or does not come back', () => {
  const [silent, gone] = [new Bed(), new Bed().subscribe()]
  gone.after(2 * executorLimits.subscriptionMs)
  assert.is(gone.agents.tasks().length, 2)
  gone.supervisor.disconnect(gone.view.time())
  for (const bed of [silent, gone]) bed.after(executorLimits.subscriptionMs + 2000)
  assert.is(silent.statuses[0]!.reason, 'REASON_EXECUTOR_REGISTRATION_TIMEOUT')
  assert.is(gone.statuses[0]!.reason, 'REASON_EXECUTOR_REREGISTRATION_TIMEOUT')
})

supervisor('an executor that keeps a task whose room is gone is ended', () => {
  const bed = new Bed().subscribe()
  bed.write({ documents: [], steps: cancelling(bed.view, 't') })
  bed.after(executorLimits.shutdownMs)
  assert.equal(bed.orders, ['launch', 'kill'])
  assert.equal([bed.statuses[0]!.state, bed.agents.tasks()], ['TASK_FAILED', []])
})

supervisor(
  'the task of an executor that finds no room is dropped, and neither begins later',
  () => {
    const bed = new Bed(5000)
    bed.after(10_000)
    assert.is(bed.statuses[0]!.state, 'TASK_DROPPED')
    assert.match(bed.statuses[0]!.message!, 'cpu')
    assert.equal([bed.view.job('e')!.state, bed.agents.tasks()], ['cancelled', []])
  },
)

supervisor.run()
