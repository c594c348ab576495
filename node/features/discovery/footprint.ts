/**
 * What the names process has on this machine. It is different for each range of addresses, so clusters with different
 * ranges are served side by side. The usual range has the names without a number, or with a 0.
 */
import { readlinkSync } from 'node:fs'
import {
  type AddressRange,
  cidrs,
  toNumber,
  toText,
} from '../../../protocol/discovery/address-range.ts'

export interface Footprint {
  readonly range: AddressRange
  /** The network link between the machine and the addresses. */
  readonly link: string
  /** The machine's end of the link. No other machine can reach it. */
  readonly linkAddress: string
  readonly farAddress: string
  /** The table of nftables. */
  readonly table: string
  /** Here agents reach the process. Only root can open it. */
  readonly socket: string
}

const firstLink = toNumber('169.254.96.0')

export function footprintOf(range: AddressRange): Footprint {
  const number = cidrs.indexOf(range.cidr)
  const suffix = number || ''
  const at = (place: number) => toText(firstLink + 4 * number + place)
  // There is one for each network of the machine, since containers and tests have networks of their own.
  const network = readlinkSync('/proc/self/ns/net').replace(/[^0-9]/g, '')
  return {
    range,
    link: `starling${number}`,
    linkAddress: at(1),
    farAddress: at(2),
    table: `starling${suffix}`,
    socket: `/run/starling/names-${network}${suffix && `-${suffix}`}.sock`,
  }
}
