/** The rates and latencies of API requests. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { RequestMetrics } from '../../../../node/features/metrics/requests.ts'
import { until } from '../../../../scripts/cluster/wait.ts'
import { startApi } from '../../api/fixture.ts'
import { parse } from './agents.ts'

const requests = suite('metrics/requests')

function samplesOf(metrics: RequestMetrics, suffix: string) {
  return parse(metrics.families().join('\n')).filter(({ name }) => name.endsWith(suffix))
}

requests('requests count by route and status, and no path becomes a label', async () => {
  const metrics = new RequestMetrics()
  const api = await startApi(['n1'], { onAnswered: (request) => metrics.count(request) })
  for (const path of ['/v1/jobs', '/v1/jobs/a', '/v1/jobs/b']) await api.ask('GET', path)
  for (const path of ['/v1/x', '/v1/y']) await api.ask('DELETE', path)
  const timed = () => samplesOf(metrics, '_count').reduce((sum, { value }) => sum + value, 0)
  await until(() => timed() === 5, 'all are timed', 15_000)
  await api.close()
  assert.equal(
    samplesOf(metrics, '_total').map(({ labels, value }) => [labels.route, labels.code, value]),
    [
      ['/v1/jobs', '200', 1],
      ['/v1/jobs/:id', '404', 2],
      ['other', '404', 2],
    ],
  )
})

requests('the buckets are cumulative, and a stream has no duration', () => {
  const metrics = new RequestMetrics()
  for (const seconds of [0.5, 1, 20, undefined])
    metrics.count({ method: 'GET', route: '/a', status: 200, seconds })
  const values = (suffix: string) => samplesOf(metrics, suffix).map(({ value }) => value)
  assert.equal(values('_bucket'), [0, 0, 0, 1, 2, 2, 3])
  assert.equal([values('_sum'), values('_count'), values('_total')], [[21.5], [3], [4]])
})

requests.run()
