import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BriefJob } from '../../../node/api/jobs.ts'
import { listingOf, rowsOf } from '../../../node/console/jobs/folders.ts'
import { summary } from '../../../node/console/jobs/summary.ts'
import { rankOfJob } from '../../../node/console/overview/urgency.ts'

const jobList = suite('job list')

const resources = { cpu: 100, memory: 64, disk: 0, gpu: 0 }
const noFilter = { text: '', state: undefined, type: undefined, withEnded: false }

function service(id: string, changes: Partial<BriefJob> = {}): BriefJob {
  const counts = { count: 2, live: 2, running: 2, healthy: 2, comingUp: 0, proven: 2, troubled: 0 }
  return {
    ...{ id, type: 'service', version: '1-a', state: 'running', priority: 50, checked: true },
    ...counts,
    ...{ waiting: 0, complete: 0, failed: 0, labels: {}, services: [], resources },
    ...changes,
  }
}

const broken = { state: 'degraded', healthy: 1 } as const
const endedRun = { type: 'batch', state: 'complete', complete: 2, live: 0 } as const

jobList('puts folders on top that need somebody, and in them the worst job', () => {
  const jobs = [service('a/one'), service('b/one'), service('b/two', broken), service('top')]
  const { folders, counts } = listingOf(jobs, noFilter)
  const ids = rowsOf(folders).map((row) => ('folder' in row ? row.folder.name : row.listed.job.id))
  assert.equal(ids, ['b/', 'b/two', 'b/one', '', 'top', 'a/', 'a/one'])
  assert.equal(folders[0]!.instances, { healthy: 3, waiting: 0, failing: 1, working: 0 })
  assert.equal(folders[0]!.asked, { cpu: 400, memory: 256 })
  assert.is(counts.failing, 1)
})

jobList('finds jobs by their id, a label and what is wrong', () => {
  const jobs = [service('web', { labels: { team: 'shop' } }), service('db', broken)]
  const found = (text: string) =>
    listingOf(jobs, { ...noFilter, text }).folders.flatMap((folder) =>
      folder.jobs.map(({ job }) => job.id),
    )
  assert.equal(found('WEB'), ['web'])
  assert.equal(found('team=sh'), ['web'])
  assert.equal(found('unhealthy'), ['db'])
  assert.equal(found('nothing like that'), [])
})

jobList('leaves out runs that have ended until somebody asks for them', () => {
  const jobs = [
    service('report@1', endedRun),
    service('report@2', { ...endedRun, state: 'failed' }),
  ]
  assert.is(listingOf(jobs, noFilter).counts.healthy, 0)
  assert.is(listingOf(jobs, noFilter).counts.failing, 1)
  assert.is(listingOf(jobs, noFilter).ended, 1)
  assert.is(listingOf(jobs, { ...noFilter, withEnded: true }).counts.healthy, 1)
})

jobList('says that what is tried again and again fails', () => {
  const crashing = {
    state: 'pending',
    healthy: 0,
    waiting: 2,
    troubled: 2,
    trouble: 'main: exited with 3',
  } as const
  const { state, say } = summary([service('a', crashing)])
  assert.is(state, 'failing')
  assert.is(say, 'a: 2 of 2 failing: main: exited with 3.')
})

jobList('does not call a slow start a failure, nor a job without instances healthy', () => {
  const starting = { state: 'degraded', healthy: 0, comingUp: 2 } as const
  assert.is(summary([service('a', starting)]).state, 'healthy')
  assert.is(listingOf([service('a', starting)], noFilter).counts.working, 1)
  const idle = service('b', { count: 0, live: 0, running: 0, healthy: 0, proven: 0 })
  assert.match(summary([idle]).more, /1 scaled to zero/)
  assert.is(listingOf([idle], noFilter).counts.healthy, 0)
})

jobList('counts what waits for room beside what fails', () => {
  const job = service('a', {
    ...{ state: 'degraded', count: 500, live: 39, running: 39, healthy: 38, waiting: 461 },
    ...{ trouble: 'main: exited with 1', troubled: 1 },
  })
  const { say } = summary([job])
  assert.is(say, 'a: 1 of 500 failing: main: exited with 1; 461 of 500 pending.')
})

jobList('says which job is not well, and counts them if there are more', () => {
  assert.is(summary([service('a')]).say, 'All jobs are healthy.')
  assert.is(summary([service('a'), service('b', broken)]).say, 'b: 1 of 2 unhealthy.')
  const waiting = { state: 'pending', waiting: 2, healthy: 0 } as const
  const jobs = [service('a', waiting), service('b', broken), service('c', broken)]
  assert.is(summary(jobs).say, '2 jobs failing, 1 job pending.')
  assert.is(summary(jobs).state, 'failing')
})

jobList('the overview puts a service that is down above a failed batch job', () => {
  const jobs = [
    service('healthy'),
    service('batch', { type: 'batch', state: 'failed', healthy: 0 }),
    service('unplaced', { state: 'pending', waiting: 2, healthy: 0 }),
    service('degraded', broken),
    service('down', { ...broken, healthy: 0 }),
  ]
  const ids = jobs.sort((a, b) => rankOfJob(a) - rankOfJob(b)).map(({ id }) => id)
  assert.equal(ids, ['down', 'degraded', 'unplaced', 'batch', 'healthy'])
})

jobList.run()
