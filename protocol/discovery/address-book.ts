/** Who has which address (see service-addresses.ts). It is updated job by job, and does not depend on their order. */
import { compareText, type JobId } from '../base/id.ts'
import { lowerBound } from '../base/list.ts'
import type { JobSpec } from '../records/job/job.ts'
import { slotsWithAddress } from '../records/job/service.ts'
import { type ServiceDocument, servicePrefix } from '../records/service-documents.ts'
import { type AddressRange, toText, usualRange } from './address-range.ts'
import {
  type AddressedJob,
  blockOf,
  type Claim,
  claimOfService,
  claimsOf,
  freeFrom,
  type MovedAddress,
  namesOf,
} from './service-addresses.ts'

/** The kind of this index, for `Inventory.index`. */
export const addressBook = (): AddressBook => new AddressBook()

/** Names that did not get the address that they claim. */
interface Moved {
  readonly byName: Map<string, { readonly claim: Claim; readonly address: number }>
  readonly addresses: Set<number>
}

export class AddressBook {
  readonly #byJob = new Map<JobId, readonly Claim[]>()
  /** The oldest claim of a name is the first, and only that one counts. */
  readonly #byName = new Map<string, Claim[]>()
  /** Of the claims that count, the oldest is the first, and holds the address. */
  readonly #byAddress = new Map<number, Claim[]>()
  /** Addresses that several names claim. There are none unless a partition has healed. */
  readonly #contested = new Set<number>()
  #moved: Moved | undefined

  note(id: JobId, job: AddressedJob | undefined): void {
    this.#replace(id, job === undefined ? [] : claimsOf(job))
  }

  noteService(name: string, document: ServiceDocument | undefined): void {
    this.#replace(`${servicePrefix}${name}`, document ? [claimOfService(name, document)] : [])
  }

  /** `id` is that of a job, or the name of a document. */
  #replace(id: string, after: readonly Claim[]): void {
    const before = this.#byJob.get(id) ?? []
    if (before.length === after.length && before.every((each, i) => isSame(each, after[i]!))) return
    for (const claim of before) this.#change(claim, remove)
    for (const claim of after) this.#change(claim, insert)
    if (after.length === 0) this.#byJob.delete(id)
    else this.#byJob.set(id, after)
  }

  /** Returns the address of a service, or that of a folder's resolver for `<folder>/`. */
  addressOf(name: string, range: AddressRange): string | undefined {
    if (name === '/') return range.resolver
    const address = this.#numberOf(name)
    return address === undefined ? undefined : textOf(address, range)
  }

  /** Returns the address of the slot, if it has one of its own. */
  slotAddress(job: JobId, slot: number, range: AddressRange): string | undefined {
    const start = this.#numberOf(blockOf(job))
    return start === undefined || slot >= slotsWithAddress ? undefined : textOf(start + slot, range)
  }

  /** A name stays among these until somebody submits its job again, as the record then names the new address. */
  moved(range: AddressRange): MovedAddress[] {
    const ofJobs = [...this.#findMoved().byName.values()].filter(({ claim }) => claim.job !== '')
    return ofJobs.map(({ claim, address }) => {
      const [now, previous] = [textOf(address, range), textOf(claim.address, range)]
      const holder = describe(this.#byAddress.get(claim.address)![0]!.name)
      const reason = `${describe(claim.name)} has the address ${now} now, as ${holder} had ${previous} first`
      return { job: claim.job, address: now, previous, reason }
    })
  }

  /**
   * Returns the addresses that the record of the job has to name, because they are not the hash of their names, or
   * undefined if there are none. A name keeps its address, and a new one takes no address from anybody.
   */
  toKeep(spec: JobSpec): { [name: string]: string } | undefined {
    const given = new Set<number>()
    const isTaken = (address: number): boolean =>
      given.has(address) || this.#byAddress.has(address) || this.#findMoved().addresses.has(address)
    const kept: [string, string][] = []
    for (const { name, hash } of namesOf(spec)) {
      const address = this.#numberOf(name) ?? freeFrom(hash, isTaken)
      if (address === undefined) continue
      given.add(address)
      if (address !== hash) kept.push([name, toText(address)])
    }
    return kept.length === 0 ? undefined : Object.fromEntries(kept)
  }

  /** Returns the address that the document of a service has to name, or undefined if that is the hash of its name. */
  toKeepFor(name: string): string | undefined {
    const { address: hash } = claimOfService(name, { born: 0 })
    const isTaken = (address: number): boolean =>
      this.#byAddress.has(address) || this.#findMoved().addresses.has(address)
    const address = this.#numberOf(name) ?? freeFrom(hash, isTaken) ?? hash
    return address === hash ? undefined : toText(address)
  }

  /** Returns the services whose documents name an address that something older has. */
  movedServices(): string[] {
    const moved = [...this.#findMoved().byName.values()]
    return moved.flatMap(({ claim }) => (claim.job === '' ? [claim.name] : []))
  }

  #numberOf(name: string): number | undefined {
    const claim = this.#byName.get(name)?.[0]
    if (claim === undefined) return undefined
    if (this.#byAddress.get(claim.address)![0] === claim) return claim.address
    return this.#findMoved().byName.get(name)?.address
  }

  #change(claim: Claim, edit: typeof insert): void {
    const before = this.#byName.get(claim.name)?.[0]
    edit(this.#byName, claim.name, claim)
    const after = this.#byName.get(claim.name)?.[0]
    if (before === after) return
    if (before !== undefined) this.#changeAddress(before, remove)
    if (after !== undefined) this.#changeAddress(after, insert)
  }

  #changeAddress(claim: Claim, edit: typeof insert): void {
    const { address } = claim
    edit(this.#byAddress, address, claim)
    if ((this.#byAddress.get(address)?.length ?? 0) > 1) this.#contested.add(address)
    else this.#contested.delete(address)
    this.#moved = undefined
  }

  #findMoved(): Moved {
    if (this.#moved !== undefined) return this.#moved
    const moved: Moved = { byName: new Map(), addresses: new Set() }
    const isTaken = (each: number): boolean =>
      this.#byAddress.has(each) || moved.addresses.has(each)
    const losers = [...this.#contested].flatMap((each) => this.#byAddress.get(each)!.slice(1))
    for (const claim of losers.sort(compareAge)) {
      const address = freeFrom(claim.address, isTaken)
      if (address === undefined) continue
      moved.addresses.add(address)
      moved.byName.set(claim.name, { claim, address })
    }
    this.#moved = moved
    return moved
  }
}

function insert<K>(lists: Map<K, Claim[]>, key: K, claim: Claim): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [claim])
  else list.splice(placeOf(claim, list), 0, claim)
}

function remove<K>(lists: Map<K, Claim[]>, key: K, claim: Claim): void {
  const list = lists.get(key)!
  if (list.length === 1) lists.delete(key)
  else list.splice(placeOf(claim, list), 1)
}

function placeOf(claim: Claim, list: readonly Claim[]): number {
  return lowerBound(list, (each) => compareAge(each, claim) < 0)
}

function compareAge(a: Claim, b: Claim): number {
  return a.born - b.born || compareText(a.name, b.name) || compareText(a.job, b.job)
}

function isSame(a: Claim, b: Claim): boolean {
  return a.address === b.address && compareAge(a, b) === 0
}

function textOf(address: number, range: AddressRange): string {
  return range.at(address - usualRange.first)
}

function describe(name: string): string {
  if (name.endsWith('/')) return `the resolver of the folder ${name.slice(0, -1)}`
  return name.endsWith('#') ? `instance 0 of ${name.slice(0, -1)}` : `the service ${name}`
}
