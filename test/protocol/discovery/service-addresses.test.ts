import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AddressRange, toNumber, usualRange } from '../../../protocol/discovery/address-range.ts'
import type { AddressedJob } from '../../../protocol/discovery/service-addresses.ts'
import { listenPortOf, portsOfSlot } from '../../../protocol/records/job/service.ts'
import { spec, task } from '../worlds/machine.ts'
import { addressesOf, bookOf, offering, pairsOfOneAddress } from '../worlds/same-address.ts'

const addresses = suite('service addresses')

const [[first, second]] = pairsOfOneAddress(1) as [[string, string]]

addresses('each service has one of its own, whatever the order of the jobs', async () => {
  const jobs = fc.uniqueArray(
    fc.constantFrom(first, second, 'web', 'shop/web', 'shop/db', 'eu/web'),
  )
  await fc.assert(
    fc.property(jobs, (ids) => {
      const all = ids.map((id, i) => offering(id, i % 2, id.split('/').at(-1)))
      const found = addressesOf(all)
      assert.equal(new Map([...addressesOf(all.toReversed())].sort()), new Map([...found].sort()))
      assert.is(new Set(found.values()).size, found.size)
      for (const id of ids) assert.match(found.get(id)!, /^10\.(9[6-9]|10\d|11[01])\./)
    }),
  )
})

/** The job as it is in the record after its submission. */
function submitted(job: AddressedJob, among: AddressedJob[]): AddressedJob {
  return { ...job, addresses: bookOf(among).toKeep(job.spec) }
}

const movedAddresses = (jobs: AddressedJob[]) => bookOf(jobs).moved(usualRange)

addresses('a book that has followed all changes equals one of the jobs that are left', async () => {
  const change = fc.record({
    id: fc.constantFrom('a', 'b', 'c', 'shop/a', 'shop/b'),
    name: fc.constantFrom(first, second, 'web', undefined),
    born: fc.nat(3),
  })
  const names = [first, second, 'web', 'shop/', 'shop/web', `shop/${first}`]
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 20 }), (changes) => {
      const book = bookOf([])
      const jobs = new Map<string, AddressedJob>()
      for (const { id, name, born } of changes) {
        if (name === undefined) jobs.delete(id)
        else jobs.set(id, offering(id, born, name))
        book.note(id, jobs.get(id))
        const fresh = bookOf([...jobs.values()].reverse())
        for (const each of names)
          assert.is(book.addressOf(each, usualRange), fresh.addressOf(each, usualRange))
        assert.equal(book.moved(usualRange), fresh.moved(usualRange))
      }
    }),
  )
})

addresses('of two with the same hash the older one has it, and the other keeps another one', () => {
  const older = submitted(offering(first, 5), [])
  const younger = submitted(offering(second, 6), [older])
  assert.equal(movedAddresses([younger, older]), [], 'nothing moves')
  const both = addressesOf([younger, older])
  assert.is(older.addresses, undefined)
  assert.is(both.get(first), addressesOf([older]).get(first))
  assert.is.not(both.get(second), both.get(first))
  assert.is(addressesOf([younger]).get(second), both.get(second), 'also when the older one is gone')
  assert.equal(submitted(younger, [younger]).addresses, younger.addresses, 'and after a change')
})

addresses(
  'of two from the two sides of a partition the younger one moves, and it is told why',
  () => {
    const [older, younger] = [offering(first, 5), offering(second, 6)]
    const wanted = addressesOf([younger]).get(second)!
    const address = addressesOf([older, younger]).get(second)!
    const reason = `the service ${second} has the address ${address} now, as the service ${first} had ${wanted} first`
    assert.equal(movedAddresses([younger, older]), [
      { job: second, address, previous: wanted, reason },
    ])
    assert.equal(movedAddresses([older, submitted(younger, [older, younger])]), [])
  },
)

addresses('each service has the same place in every range', () => {
  const jobs = [offering(first, 5), offering(second, 6)]
  const usual = addressesOf(jobs)
  const other = addressesOf(jobs, new AddressRange('100.64.0.0/12'))
  assert.is(other.get('/'), '100.64.0.10')
  for (const [name, address] of other)
    assert.is(
      toNumber(address) - toNumber(usual.get(name)!),
      toNumber('100.64.0.0') - toNumber('10.96.0.0'),
    )
})

addresses('a new service of an old job takes no address from a younger job', () => {
  const [old, young] = [offering('old', 1, 'old'), offering(first, 5)]
  const changed = submitted({ ...offering('old', 1, second) }, [young, old])
  const held = addressesOf([young]).get(first)
  assert.is(addressesOf([young, changed]).get(first), held)
})

addresses('each slot has an address of its own, whatever else there is', () => {
  const kafka = (id: string, born: number): AddressedJob => ({
    spec: { ...offering(id, born).spec, slotAddresses: true },
    born,
  })
  const jobs: AddressedJob[] = []
  // So many that some have the same hash.
  for (let i = 0; i < 200; i++) jobs.push(submitted(kafka(`kafka-${i}`, i), jobs))
  const all = addressesOf(jobs)
  const slotAddress = (among: AddressedJob[], id: string, slot: number) =>
    bookOf(among).slotAddress(id, slot, usualRange)
  const slots = jobs.flatMap(({ spec: { id } }) => [0, 255].map((i) => slotAddress(jobs, id, i)))
  assert.is(new Set([...slots, ...all.values()]).size, 3 * jobs.length + 1)
  assert.ok(jobs.some((job) => job.addresses))
  const [one] = jobs.filter((job) => job.addresses)
  assert.is(slotAddress([one!], one!.spec.id, 7), slotAddress(jobs, one!.spec.id, 7))
  assert.is(slotAddress(jobs, one!.spec.id, 256), undefined)
  assert.is(slotAddress(jobs, 'web', 0), undefined)
})

addresses('jobs of one folder share a service, and each folder has a resolver', () => {
  const found = addressesOf([offering('shop/a', 1, 'web'), offering('shop/b', 2, 'web')])
  assert.equal([...found.keys()].sort(), ['/', 'shop/', 'shop/web'])
})

addresses('the port at the address', () => {
  const ports = [
    { name: 'http' },
    { name: 'https', host: 8443 },
    { name: 'db', host: 5000, container: 5432 },
    { name: 'fixed', host: 7000 },
    { name: 'free' },
  ]
  const { tasks } = spec({ tasks: [task({ ports })] })
  const portOf = (port: string, listen?: number) =>
    listenPortOf(tasks, { port, ...(listen && { listen }) })
  assert.equal(
    ports.map(({ name }) => portOf(name)),
    [80, 443, 5432, 7000, undefined],
  )
  assert.is(portOf('db', 1), 1)
})

addresses('the ports at the address of a slot are those on which its programs listen', () => {
  const ports = [{ name: 'http', container: 8080 }, { name: 'jmx' }]
  const tasks = [
    task({ ports, process: undefined, docker: { image: 'kafka' } }),
    task({ name: 'agent', ports: [{ name: 'agent' }], process: { command: ['agent'] } }),
  ]
  const services = [{ name: 'kafka', port: 'http', listen: 80 }]
  const found = portsOfSlot(spec({ tasks, services }), { http: 20_001, jmx: 20_002, agent: 20_003 })
  assert.equal(found, [
    { listen: 80, name: 'http' },
    { listen: 8080, name: 'http' },
    { listen: 20_002, name: 'jmx' },
    { listen: 20_003, name: 'agent' },
  ])
})

addresses.run()
