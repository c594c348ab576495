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
import type { JobId, Stamp } from '../base/id.ts'
import { remembered } from '../base/remembered.ts'
import type { JobSpec } from '../records/job/job.ts'
import { folderOf } from '../records/job/job-id.ts'
import { listenPortOf, serviceIn, slotsWithAddress } from '../records/job/service.ts'
import type { ServiceDocument } from '../records/service-documents.ts'
import { type AddressRange, rangeSize, toNumber, usualRange } from './address-range.ts'

/** What a job says about its addresses. */
export interface AddressedJob {
  readonly spec: JobSpec
  readonly born: Stamp
  /** By name: those that are not the hash of the name. */
  readonly addresses?: { readonly [name: string]: string } | undefined
}

/** A job asks for an address for a name. */
export interface Claim {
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
export function blockOf(job: JobId): string {
  return `${job}#`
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

export function claimsOf({ spec, born, addresses }: AddressedJob): Claim[] {
  return namesOf(spec).map(({ name, hash }) => {
    const given = addresses?.[name]
    return { name, job: spec.id, born, address: given === undefined ? hash : toNumber(given) }
  })
}

/** The claim of a service that has a document. It belongs to no job. */
export function claimOfService(
  name: string,
  { born, address }: Pick<ServiceDocument, 'born' | 'address'>,
): Claim {
  const wanted = address === undefined ? singleAt(hashText(name)) : toNumber(address)
  return { name, job: '', born, address: Math.max(wanted, first + reserved) }
}

interface HashedName {
  readonly name: string
  readonly hash: number
}

/** Returns the names that the job needs addresses for, each with the address that is its hash. */
export const namesOf = remembered((spec: JobSpec): readonly HashedName[] => {
  const services = spec.services.filter((each) => listenPortOf(spec.tasks, each) !== undefined)
  const folder = folderOf(spec.id)
  const singles = new Set(services.map(({ name }) => serviceIn(spec.id, name)))
  if (folder !== '') singles.add(resolverOf(folder))
  const blocks = spec.slotAddresses ? [blockOf(spec.id)] : []
  return [
    ...[...singles].map((name) => ({ name, hash: singleAt(hashText(name)) })),
    ...blocks.map((name) => ({ name, hash: blockAt(hashText(name)) })),
  ]
})

function singleAt(index: number): number {
  return first + reserved + (index % singles)
}

function blockAt(index: number): number {
  return first + half + (index % blocks) * slotsWithAddress
}

/** Returns this address or the next one of its kind that is free, or undefined if none is. */
export function freeFrom(
  wanted: number,
  isTaken: (address: number) => boolean,
): number | undefined {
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
