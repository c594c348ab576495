/**
 * Finds what somebody means by a name, and keeps the answer ready to be sent until something in the cluster changes.
 * Most clients ask for the same few names.
 */

import { FifoMap } from 'toad-cache'
import { jobOfKey } from '../../../../protocol/discovery/holders.ts'
import { domain, folderLabel } from '../../../tasks/services/full-names.ts'
import { demandIn } from './demands.ts'
import { labelsIn, type Query } from './query.ts'
import { type DnsRecord, pointerRecord, toBytes } from './records.ts'
import { isOfService, namesByAddress } from './reverse.ts'
import { rangeIn, Zone, type ZoneTable } from './zone.ts'

/** The records of one type. */
export type PackedRecords = readonly Uint8Array[]

/** `elsewhere`: the name is none of the cluster's, so others have to be asked. */
type Missing = 'no such name' | 'elsewhere'
/** The name stands for another one, which is none of the cluster's. */
export interface Alias {
  readonly alias: string
}
/** The name leads to a sharded service or job whose use the agent has to hear of. */
export interface Demanded {
  readonly subject: string
  /** The answer needs instances that the table lacks. */
  readonly isUnknown: boolean
}
type Meaning = readonly DnsRecord[] | Missing | Alias

const typeCodes: { readonly [type: string]: number } = {
  ...{ A: 1, NS: 2, SOA: 6, PTR: 12, TXT: 16, AAAA: 28, SRV: 33 },
}
const any = 255
/** 16,384 × 1 KiB. All are forgotten then. */
const keptMax = 16_384
/** Applications that ran on DC/OS ask for names in this domain. There may be such a cluster as well. */
export const mesosDomain = 'mesos'
export const virtualDomain = 'marathon.l4lb.thisdcos.directory'
/** Whoever makes a job in a folder of this name must not stand in for `github.com`. */
export const publicDomains: readonly string[] = [
  'com',
  'edu',
  'gov',
  'int',
  'io',
  'mil',
  'net',
  'org',
]

export class Answers {
  readonly #table: ZoneTable
  readonly #zone: Zone
  readonly #kept = new FifoMap<PackedRecords>(keptMax)
  #pointers: ReadonlyMap<string, string> | undefined
  readonly #demanded = new FifoMap<Demanded | false>(keptMax)
  /** What the last search in the zone has read. */
  readonly #read: string[] = []

  constructor(table: ZoneTable) {
    this.#table = table
    this.#zone = new Zone(table, (subject) => {
      if (demandIn(table, subject)) this.#read[0] = subject
    })
  }

  demandOf({ name, type }: Pick<Query, 'name' | 'type'>, folder: string): Demanded | undefined {
    const key = `${type} ${name}${folder}`
    const kept = this.#demanded.get(key)
    if (kept !== undefined) return kept || undefined
    this.#read.length = 0
    const labels = labelsIn(name)
    this.#lookUp(labels, folderLabel(folder))
    const [subject] = this.#read
    // The virtual IP of a service follows from the specs.
    const isOfInstances =
      type === typeCodes.SRV || labels[0]?.startsWith('_') || jobOfKey(subject ?? '') !== undefined
    const found = subject !== undefined && {
      subject,
      isUnknown: isOfInstances && demandIn(this.#table, subject) === 'unknown',
    }
    this.#demanded.set(key, found)
    return found || undefined
  }

  find(
    { name, type }: Pick<Query, 'name' | 'type'>,
    folder: string,
  ): PackedRecords | Missing | Alias {
    const key = `${type} ${name}${folder}`
    const kept = this.#kept.get(key)
    if (kept !== undefined) return kept
    const records = this.#lookUp(labelsIn(name), folderLabel(folder))
    if (typeof records === 'string' || 'alias' in records) return records
    const packed = ofType(records, type).map(toBytes)
    this.#kept.set(key, packed)
    return packed
  }

  /**
   * A task means a service of its own folder by `db`, and one of the folder `shop` by `db.shop` and, as in Kubernetes,
   * by `db.shop.svc.cluster.local`.
   */
  #lookUp(labels: readonly string[], folder: string, mayBeAlias = true): Meaning {
    // No name of ours has such a label. With the dots between labels it would look like one.
    if (labels.some((label) => label.includes('.'))) return 'no such name'
    const path = labels.slice(0, -1)
    if (labels.at(-1) === domain) return this.#zone.find(path) ?? 'no such name'
    if (labels.at(-1) === mesosDomain) return this.#zone.find(path) ?? 'elsewhere'
    if (labels.slice(1).join('.') === virtualDomain)
      return this.#zone.findVirtual(folder, labels[0]!) ?? 'elsewhere'
    if (labels.at(-1) === 'arpa') return this.#nameOf(labels.join('.'))
    const findIn = (of: string, path: readonly string[]) =>
      this.#zone.findIn(of, path) ?? (mayBeAlias ? this.#follow(of, path) : undefined)
    // A Compose file may call a service `my_db`, which is `my-db` here.
    if (labels.length === 1) return findIn(folder, [labels[0]!.replaceAll('_', '-')]) ?? 'elsewhere'
    const aliased = this.#zone.findAliased(folder, labels)
    if (aliased !== undefined) return aliased
    if (publicDomains.includes(labels.at(-1)!)) return 'elsewhere'
    const short = withoutKubernetes(labels)
    const of = short.at(-1) === 'default' ? '' : short.at(-1)!
    const inOther = short.length > 1 ? findIn(of, short.slice(0, -1)) : undefined
    // The slot `pg-0.db` of its own folder.
    const member = labels.length === 2 ? this.#zone.findMemberIn(folder, labels) : undefined
    return inOther ?? member ?? 'elsewhere'
  }

  /** An alias that names another one is not followed further, since they could form a circle. */
  #follow(folder: string, path: readonly string[]): Meaning | undefined {
    const alias = this.#zone.aliasIn(folder, path)
    if (alias === undefined) return undefined
    const meaning = this.#lookUp(alias.split('.'), folder, false)
    return meaning === 'elsewhere' ? { alias } : meaning
  }

  #nameOf(address: string): Meaning {
    this.#pointers ??= namesByAddress(this.#table)
    const name = this.#pointers.get(address)
    if (name !== undefined) return [pointerRecord(name)]
    return isOfService(address, rangeIn(this.#table)) ? 'no such name' : 'elsewhere'
  }
}

const kubernetesSuffix = /\.svc(\.cluster\.local)?$/

export function withoutKubernetes(labels: readonly string[]): string[] {
  return labels.join('.').replace(kubernetesSuffix, '').split('.')
}

/** To a question for all types, those of one type are answer enough, and of little use to an attacker (RFC 8482). */
function ofType(records: readonly DnsRecord[], type: number): readonly DnsRecord[] {
  const wanted = type === any ? typeCodes[records[0]?.type ?? ''] : type
  return records.filter((each) => typeCodes[each.type] === wanted)
}
