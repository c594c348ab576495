/**
 * The range from which services have their addresses. An agent can be told another one, for clusters whose machines
 * have addresses in the usual one themselves. All ranges have the same size, and records name an address as it is in
 * the usual one. So a range can be changed like any setting, and the services keep their places in it.
 */
import { invariant } from '../base/invariant.ts'
import type { NodeBody } from '../records/node.ts'

export const rangeSize = 2 ** 20

/** This is where Kubernetes has its services, too. */
const usual = '10.96.0.0/12'
const inTen = Array.from({ length: 16 }, (_, i) => `10.${16 * i}.0.0/12`)
const inShared = [64, 80, 96, 112].map((second) => `100.${second}.0.0/12`)

/** All that there are, the usual one first. No machine of the internet has an address in one of them. */
export const cidrs: readonly string[] = [
  ...new Set([usual, ...inTen, '172.16.0.0/12', ...inShared]),
]

export class AddressRange {
  /** Such as `10.96.0.0/12`. */
  readonly cidr: string
  readonly first: number

  /** The range must be one of `cidrs`. */
  constructor(cidr: string) {
    invariant(cidrs.includes(cidr), `${cidr} is not a valid range for services`)
    this.cidr = cidr
    this.first = toNumber(cidr.split('/')[0]!)
  }

  /** Here tasks find the API of their node's agent. */
  get api(): string {
    return this.at(1)
  }

  /** Here tasks of jobs in no folder find their resolver. */
  get resolver(): string {
    return this.at(10)
  }

  at(place: number): string {
    return toText(this.first + place)
  }

  includes(address: string): boolean {
    const place = toNumber(address) - this.first
    return place >= 0 && place < rangeSize
  }
}

export const usualRange = new AddressRange(usual)
const ranges = new Map(cidrs.map((cidr) => [cidr, new AddressRange(cidr)]))

/** Returns where a node has the addresses of services, by its record. */
export function rangeOf({ serviceCidr }: Pick<NodeBody, 'serviceCidr'>): AddressRange {
  return serviceCidr === undefined
    ? usualRange
    : (ranges.get(serviceCidr) ?? new AddressRange(serviceCidr))
}

export function toText(address: number): string {
  return [24, 16, 8, 0].map((bits) => (address >>> bits) & 255).join('.')
}

export function toNumber(address: string): number {
  return address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
}
