/** The priorities of SRV records. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { placeRecords } from '../../../../../node/features/discovery/dns/records.ts'

const records = suite('dns/records')

records('the own zone comes first, then the own site, then other sites', () => {
  const nodes = {
    here: { name: 'here', host: '10.0.0.1', zone: 'z1', site: 'office' },
    zone: { name: 'zone', host: '10.0.0.2', zone: 'z1', site: 'office' },
    site: { name: 'site', host: '10.0.0.3', zone: 'z2', site: 'office' },
    abroad: { name: 'abroad', host: '10.0.0.4', zone: 'z1', site: 'shop' },
    unlabelled: { name: 'unlabelled', host: '10.0.0.5' },
  }
  const places = Object.keys(nodes).map((node) => ({ node, port: 80 }))
  const found = placeRecords(places, { self: 'here', nodes })
  assert.equal(
    found.map(({ data }) => (data as { priority: number }).priority),
    [1, 1, 2, 3, 3],
  )
})

records.run()
