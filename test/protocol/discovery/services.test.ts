import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Effect } from '../../../protocol/contract/effect.ts'
import { ProvidedServices } from '../../../protocol/discovery/provided-services.ts'
import { serviceView } from '../../../protocol/discovery/service-index.ts'

const telling = suite('provided services')

function told(of: ProvidedServices, services: readonly string[]): string[] {
  const out: Effect[] = []
  of.refresh(services, out)
  return out.map((effect) => `${effect.type} ${'service' in effect ? effect.service : ''}`)
}

telling('only what changed is told', () => {
  const own = new ProvidedServices()
  assert.equal(told(own, []), [])
  assert.equal(told(own, ['api', 'web']), ['provide api', 'provide web'])
  assert.equal(told(own, ['api', 'web']), [])
  assert.equal(told(own, ['db', 'web']), ['provide db', 'withdraw api'])
  assert.equal(told(own, []), ['withdraw db', 'withdraw web'])
})

telling('what was provided and not withdrawn is what runs', () => {
  const names = fc.uniqueArray(fc.constantFrom(...'abcdefgh')).map((each) => each.sort())
  fc.assert(
    fc.property(fc.array(names), (steps) => {
      const own = new ProvidedServices()
      const provided = new Set<string>()
      for (const services of steps) {
        for (const line of told(own, services)) {
          const [act, name] = line.split(' ') as [string, string]
          assert.is(provided.has(name), act === 'withdraw')
          if (act === 'provide') provided.add(name)
          else provided.delete(name)
        }
        assert.equal([...provided].sort(), services)
      }
    }),
  )
})

telling.run()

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
