/** Counts of failures, from the events and the records of a cluster whose tasks exit. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { AgentEvent } from '../../../node/api/backend.ts'
import { FailureCounts, periodMs } from '../../../node/api/cluster/failure-counts.ts'
import { showFailureCounts } from '../../../node/cli/text/failure-counts.ts'
import { startMs as begin, TestCluster } from './cluster.ts'
import { webJob } from './fixture.ts'

const failures = suite('failure-counts')
let cluster: TestCluster
let events: AgentEvent[]

failures.before.each(() => {
  cluster = new TestCluster(['n1', 'n2'])
  events = []
  cluster.notificationsOf('n1').subscribe((event) => events.push(event))
})

/** Two instances, whose tasks are restarted so often before they fail. */
function submit(attempts: number): void {
  cluster.submit(webJob({ count: 2, restart: { attempts, delay: '1s', delayMax: '1s' } }))
}

function follow(counts: FailureCounts): void {
  cluster.notificationsOf('n1').subscribe((event) => counts.note(event, cluster.view()))
}

/** Ends the task of a slot so many times, and waits for the restart or replacement after each. */
function crash(slot: number, times: number): void {
  for (let i = 0; i < times; i++) {
    const { allocation, task } = cluster.taskOf('web', slot)
    cluster.agents.exit(cluster.view().allocation(allocation)!.member, allocation, 1, task)
    cluster.agents.advance(3000)
  }
}

/** Lets an instance fail, and returns the event that reports it. */
function failure(): AgentEvent {
  submit(0)
  crash(0, 1)
  return events.find(
    ({ notification }) => 'state' in notification && notification.state === 'failed',
  )!
}

const numbersOf = (counts: FailureCounts) => counts.periods().map((period) => period.failures)

failures('restarts within an allocation count, and so does its end', () => {
  const counts = new FailureCounts(begin)
  follow(counts)
  submit(3)
  crash(0, 2)
  counts.note(events.at(-1)!, cluster.view())
  assert.is(numbersOf(counts).at(-1), 2, 'an event without a new restart adds nothing')
  crash(0, 2)
  cluster.apply({ type: 'stop-allocation', allocation: cluster.taskOf('web', 1).allocation })
  assert.equal(counts.periods().at(-1), {
    from: begin - (begin % periodMs),
    failures: 4,
    jobs: [{ job: 'web', failures: 4 }],
  })
})

failures('restarts that no event has told of are found in the records', () => {
  const counts = new FailureCounts(begin)
  submit(10)
  crash(1, 5)
  counts.look(cluster.view())
  counts.look(cluster.view())
  assert.is(
    counts.periods().reduce((sum, period) => sum + period.failures, 0),
    5,
  )
})

failures('later reads find restarts among the changed records alone', () => {
  const counts = new FailureCounts(begin)
  const follower = cluster.view().follow()
  submit(10)
  crash(0, 1)
  counts.lookAtChanges(follower.take(), cluster.view())
  crash(1, 3)
  counts.lookAtChanges(follower.take(), cluster.view())
  counts.lookAtChanges(follower.take(), cluster.view())
  assert.is(numbersOf(counts).at(-1), 4)
})

failures('what happened before the agent began does not count', () => {
  submit(10)
  crash(1, 2)
  crash(0, 7)
  const counts = new FailureCounts(cluster.agents.now)
  counts.note({ ...events.at(-1)!, at: cluster.agents.now }, cluster.view())
  assert.is(numbersOf(counts).at(-1), 0)
  follow(counts)
  crash(0, 1)
  crash(1, 1)
  assert.is(numbersOf(counts).at(-1), 2)
})

failures('half hours follow each other, and are forgotten after a day', () => {
  const counts = new FailureCounts(begin)
  const event = failure()
  const failAfter = (halfHours: number) =>
    counts.note({ ...event, at: begin + halfHours * periodMs }, cluster.view())
  failAfter(0)
  failAfter(2)
  assert.equal(numbersOf(counts).slice(-4), [0, 1, 0, 1])
  failAfter(48)
  const numbers = numbersOf(counts)
  assert.equal([numbers.length, numbers[1], numbers.at(-1)], [48, 1, 1])
  assert.is(
    numbers.reduce((sum, each) => sum + each),
    2,
  )
})

failures('people read when tasks have failed, and since when that is known', () => {
  const counts = new FailureCounts(begin)
  const shown = () => showFailureCounts({ since: begin, periods: counts.periods() }, begin + 1)
  assert.match(shown(), /^no task failures since 2023-11-1\d \d\d:\d3:20\n$/)
  counts.note(failure(), cluster.view())
  assert.match(shown(), /^HALF HOUR FROM .*\n2023.* 1 +web 1\n\ntasks failed once since 2023/)
})

failures.run()
