/** Pairs of services that would have one address. They are rare, so they are searched for. */
import { AddressBook } from '../../../protocol/discovery/address-book.ts'
import { usualRange } from '../../../protocol/discovery/address-range.ts'
import { type AddressedJob, namesOf } from '../../../protocol/discovery/service-addresses.ts'
import { spec, task } from './machine.ts'

export function offering(id: string, born: number, name = id): AddressedJob {
  const tasks = [task({ ports: [{ name: 'http' }] })]
  return { spec: spec({ id, tasks, services: [{ name, port: 'http' }] }), born }
}

export function bookOf(jobs: readonly AddressedJob[]): AddressBook {
  const book = new AddressBook()
  for (const job of jobs) book.note(job.spec.id, job)
  return book
}

/** The addresses of all names that the jobs have, and that of the cluster's resolver. */
export function addressesOf(
  jobs: readonly AddressedJob[],
  range = usualRange,
): Map<string, string> {
  const book = bookOf(jobs)
  const names = ['/', ...jobs.flatMap((job) => namesOf(job.spec).map(({ name }) => name))]
  return new Map(names.map((name) => [name, book.addressOf(name, range)!]))
}

/** Returns so many pairs of names with the same hash. */
export function pairsOfOneAddress(count: number): [string, string][] {
  const { spec: one } = offering('one', 1)
  const held = new Map<string, string>()
  const pairs: [string, string][] = []
  for (let i = 0; pairs.length < count; i++) {
    const name = `s${i}`
    const services = [{ ...one.services[0]!, name }]
    const address = addressesOf([{ spec: { ...one, services }, born: 1 }]).get(name)!
    const other = held.get(address)
    if (other !== undefined) pairs.push([other, name])
    held.set(address, name)
  }
  return pairs
}
