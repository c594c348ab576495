import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serviceView } from '../../../protocol/discovery/service-index.ts'

const index = suite('service index')

function endpoint(allocation: string, healthy = true) {
  const place = { job: 'web', member: 'm1', host: '10.0.0.1', port: 80, weight: 1, tags: [] }
  return { allocation, healthy, ...place }
}

index('healthy endpoints come first, in a stable order', () => {
  const endpoints = [endpoint('web.1'), endpoint('web.0', false), endpoint('web.2')]
  const offered = { ports: [443, 80, 443], udpPorts: [], isSticky: false }
  for (const all of [endpoints, endpoints.toReversed()]) {
    const view = serviceView('web', '10.96.1.2', offered, all)
    assert.equal([view.name, view.address, view.ports], ['web', '10.96.1.2', [80, 443]])
    assert.equal(
      view.endpoints.map(({ allocation }) => allocation),
      ['web.1', 'web.2', 'web.0'],
    )
  }
})

index.run()
