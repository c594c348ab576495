/**
 * Each service has an IP address that stays while its instances move. So has each folder: at that address its tasks
 * find a DNS resolver that knows what is in the folder. A job with `slotAddresses` has a block of addresses, one for
 * each of its slots.
 *
 * The address is a hash of the name, so nobody has to write it down and both sides of a partition compute the same one.
 * If the hash of a new name is taken, the name gets the next free address, and the record of its job says so. If two
 * names from the two sides of a partition have one address, the older one keeps it.
 */
import { hashText } from '../base/hash.ts'
import { compareText, type JobId, type Stamp } from '../base/id.ts'
import type { JobSpec } from '../records/job/job.ts'
import { folderOf } from '../records/job/job-id.ts'
import { listenPortOf, serviceIn, slotsWithAddress } from '../records/job/service.ts'
import { type AddressRange, rangeSize, toNumber, toText, usualRange } from './address-range.ts'

/** What a job says about its addresses. */
export interface AddressedJob {
  readonly spec: JobSpec
  readonly born: Stamp
  /** By name: those that are not the hash of the name. */
  readonly addresses?: { readonly [name: string]: string } | undefined
}

interface Claim {
  readonly name: string
  readonly job: JobId
  readonly address: number
  readonly born: Stamp
}

/**
 * The lower half of the range is for services and folders, 524,032 of them. The upper half is for slots: 2,047 blocks
 * of 256 addresses. Above them there is the address for broadcasts.
 */
const { first } = usualRange
const half = rangeSize / 2
/** The lowest addresses are for Starling itself. */
const reserved = 256
const singles = half - reserved
const blocks = half / slotsWithAddress - 1

/** The name under which a folder has the address of its resolver. No service has a name that ends like this. */
export function resolverOf(folder: string): string {
  return `${folder}/`
}

/** The name under which a job has the address of its slot 0. Those of the others follow it. */
function blockOf(job: JobId): string {
  return `${job}#`
}

/** Returns the address of the slot, if it has one of its own. `addresses` are those that `addressesOf` has found. */
export function slotAddress(
  addresses: ReadonlyMap<string, string>,
  job: JobId,
  slot: number,
): string | undefined {
  const start = addresses.get(blockOf(job))
  if (start === undefined || slot >= slotsWithAddress) return undefined
  return toText(toNumber(start) + slot)
}

/** Returns the address that a service gets, unless another name has it already. */
export function usualAddressOf(service: string, range: AddressRange): string {
  return range.at(singleAt(hashText(service)) - first)
}

/** Something that had its address on one side of a partition, where nobody knew that an older one had it, too. */
export interface MovedAddress {
  readonly job: JobId
  readonly address: string
  readonly previous: string
  /** What has moved, and why, for a person. */
  readonly reason: string
}

/** Returns the addresses of all services, folders and blocks, by name. */
export function addressesOf(
  jobs: Iterable<AddressedJob>,
  range: AddressRange = usualRange,
): Map<string, string> {
  const found = [...assign(jobs).holders].map(
    ([address, { name }]) => [name, range.at(address - first)] as const,
  )
  return new Map([['/', range.resolver], ...found])
}

/** They stay among these until somebody submits their job again, as the record then names the new address. */
export function movedAddresses(
  jobs: Iterable<AddressedJob>,
  range: AddressRange = usualRange,
): MovedAddress[] {
  const { holders, moved } = assign(jobs)
  return moved.map(([{ name, job, address: wanted }, address]) => {
    const [now, previous] = [range.at(address - first), range.at(wanted - first)]
    const holder = describe(holders.get(wanted)!.name)
    const reason = `${describe(name)} has the address ${now} now, as ${holder} had ${previous} first`
    return { job, address: now, previous, reason }
  })
}

function describe(name: string): string {
  if (name.endsWith('/')) return `the resolver of the folder ${name.slice(0, -1)}`
  return name.endsWith('#') ? `instance 0 of ${name.slice(0, -1)}` : `the service ${name}`
}

interface Assigned {
  readonly holders: ReadonlyMap<number, Claim>
  /** Those that have another address than they claim, and which one. */
  readonly moved: readonly (readonly [Claim, number])[]
}

function assign(jobs: Iterable<AddressedJob>): Assigned {
  const claims = new Map<string, Claim>()
  for (const job of jobs)
    for (const claim of claimsOf(job)) {
      const held = claims.get(claim.name)
      if (held === undefined || isOlder(claim, held)) claims.set(claim.name, claim)
    }
  const holders = new Map<number, Claim>()
  const others: Claim[] = []
  for (const claim of claims.values()) {
    const held = holders.get(claim.address)
    const isHolder = held === undefined || isOlder(claim, held)
    if (isHolder) holders.set(claim.address, claim)
    const other = isHolder ? held : claim
    if (other !== undefined) others.push(other)
  }
  const moved = others
    .sort((a, b) => (isOlder(a, b) ? -1 : 1))
    .flatMap((claim) => {
      const address = freeFrom(claim.address, (each) => holders.has(each))
      if (address === undefined) return []
      holders.set(address, claim)
      return [[claim, address] as const]
    })
  return { holders, moved }
}

/**
 * Returns the addresses that the record of the job has to name, because they are not the hash of their names, or
 * undefined if there are none. `jobs` are all that there are. The job may be one of them, as it was. What it had it
 * keeps, and what is new takes no address from anybody.
 */
export function addressesToKeep(
  spec: JobSpec,
  jobs: () => Iterable<AddressedJob>,
): { [name: string]: string } | undefined {
  const names = namesOf(spec)
  if (names.length === 0 || areFree(names, spec.id, jobs())) return undefined
  const held = addressesOf(jobs())
  const taken = new Set(held.values())
  const kept: [string, string][] = []
  for (const { name, hash } of names) {
    const free = freeFrom(hash, (each) => taken.has(toText(each)))
    const address = held.get(name) ?? (free === undefined ? undefined : toText(free))
    if (address === undefined) continue
    taken.add(address)
    if (address !== toText(hash)) kept.push([name, address])
  }
  return kept.length === 0 ? undefined : Object.fromEntries(kept)
}

/** Whether nothing else has the hashes of these names. That is the usual case, and it is found out at little cost. */
function areFree(names: readonly HashedName[], id: JobId, jobs: Iterable<AddressedJob>): boolean {
  const own = new Map(names.map(({ name, hash }) => [hash, name]))
  if (own.size < names.length) return false
  for (const { spec, addresses } of jobs) {
    if (spec.id === id && addresses !== undefined) return false
    for (const { name, hash } of namesOf(spec)) {
      const address = addresses?.[name] === undefined ? hash : toNumber(addresses[name])
      if ((own.get(address) ?? name) !== name) return false
    }
  }
  return true
}

function claimsOf({ spec, born, addresses }: AddressedJob): Claim[] {
  return namesOf(spec).map(({ name, hash }) => {
    const given = addresses?.[name]
    return { name, job: spec.id, born, address: given === undefined ? hash : toNumber(given) }
  })
}

interface HashedName {
  readonly name: string
  readonly hash: number
}

/** A submission looks at the names of all jobs, so they are hashed only once. */
const hashed = new WeakMap<JobSpec, readonly HashedName[]>()

function namesOf(spec: JobSpec): readonly HashedName[] {
  let names = hashed.get(spec)
  if (names === undefined) {
    const services = spec.services.filter((each) => listenPortOf(spec.tasks, each) !== undefined)
    const folder = folderOf(spec.id)
    const all = new Set(services.map(({ name }) => serviceIn(spec.id, name)))
    if (folder !== '') all.add(resolverOf(folder))
    names = [
      ...[...all].map((name) => ({ name, hash: singleAt(hashText(name)) })),
      ...(spec.slotAddresses ? [blockOf(spec.id)] : []).map((name) => ({
        name,
        hash: blockAt(hashText(name)),
      })),
    ]
    hashed.set(spec, names)
  }
  return names
}

function isOlder(a: Claim, b: Claim): boolean {
  return a.born < b.born || (a.born === b.born && compareText(a.name, b.name) < 0)
}

function singleAt(index: number): number {
  return first + reserved + (index % singles)
}

function blockAt(index: number): number {
  return first + half + (index % blocks) * slotsWithAddress
}

/** Returns this address or the next one of its kind that is free, or undefined if none is. */
function freeFrom(wanted: number, isTaken: (address: number) => boolean): number | undefined {
  const isBlock = wanted >= first + half
  const start = isBlock
    ? Math.floor((wanted - first - half) / slotsWithAddress)
    : wanted - first - reserved
  for (let i = 0; i < (isBlock ? blocks : singles); i++) {
    const address = isBlock ? blockAt(start + i) : singleAt(start + i)
    if (!isTaken(address)) return address
  }
  return undefined
}
