/** Writes the replies of DNS, from records that are ready to be sent. */
import type { PackedRecords } from './answers.ts'
import { type Edns, headerLength, type Query, rcodes } from './query.ts'
import { authority, toBytes } from './records.ts'

/** What fits into one packet of every usual network. */
const udpPayloadMax = 1232
const plainPayloadMax = 512
const tcpPayloadMax = 65_535
const ednsLength = 11
const packedAuthority = toBytes(authority)

export interface Asked {
  /** The packet of the query. */
  readonly bytes: Buffer
  readonly query: Query
  readonly isUdp: boolean
}

/** A reply that is cut to what fits says so. Most clients then ask by TCP, and the others use what they have. */
export function writeReply(asked: Asked, records: PackedRecords, rcode: number): Buffer {
  const { bytes, query, isUdp } = asked
  const { end, edns, lastLabel } = query
  const payload = isUdp ? udpPayload(edns) : tcpPayloadMax
  const answers = fitting(records, payload - end - (edns ? ednsLength : 0))
  const isDenial = records.length === 0 && rcode !== rcodes.failed
  const parts = [bytes.subarray(0, end), ...answers]
  if (isDenial) parts.push(packedAuthority)
  if (edns) parts.push(ednsBytes(edns, 0))
  const reply = Buffer.concat(parts)
  // The authority is that of the whole domain of the name.
  if (isDenial) reply.writeUInt16BE(0xc000 | lastLabel, end)
  writeFlags(reply, rcode, answers.length < records.length)
  writeCounts(reply, [1, answers.length, isDenial ? 1 : 0, edns ? 1 : 0])
  return reply
}

/** The reply to what is malformed or not for us, without the question. */
export function writeRefusal(query: Buffer, rcode: number): Buffer {
  const reply = Buffer.from(query.subarray(0, headerLength))
  writeFlags(reply, rcode, false)
  writeCounts(reply, [0, 0, 0, 0])
  return reply
}

/** The reply to a version of EDNS that does not exist yet. */
export function writeUnknownVersion({ bytes, query }: Asked, edns: Edns): Buffer {
  const reply = Buffer.concat([bytes.subarray(0, query.end), ednsBytes(edns, 1)])
  writeFlags(reply, 0, false)
  writeCounts(reply, [1, 0, 0, 1])
  return reply
}

export function isTruncated(reply: Buffer): boolean {
  return ((reply[2] ?? 0) & 0x02) !== 0
}

let turn = 0

/** Each reply begins with another record, since many clients only use the first one. */
function fitting(records: PackedRecords, room: number): PackedRecords {
  if (records.length < 2) return (records[0]?.length ?? 0) > room ? [] : records
  const first = turn++ % records.length
  const turned = [...records.slice(first), ...records.slice(0, first)]
  let left = room
  const end = turned.findIndex((each) => {
    left -= each.length
    return left < 0
  })
  return end < 0 ? turned : turned.slice(0, end)
}

function udpPayload(edns: Edns | undefined): number {
  return Math.min(Math.max(edns?.payload ?? 0, plainPayloadMax), udpPayloadMax)
}

/** Of the query's flags, those that a reply repeats stay as they are: what it is, and what the client wishes. */
function writeFlags(reply: Buffer, rcode: number, isCut: boolean): void {
  const [response, authoritative, cut, recursionAvailable] = [0x80, 0x04, 0x02, 0x80]
  const [recursionDesired, checkingDisabled] = [0x01, 0x10]
  reply[2] = response | authoritative | (isCut ? cut : 0) | (reply[2]! & recursionDesired)
  reply[3] = recursionAvailable | (reply[3]! & checkingDisabled) | rcode
}

function writeCounts(reply: Buffer, counts: readonly number[]): void {
  for (const [i, count] of counts.entries()) reply.writeUInt16BE(count, 4 + 2 * i)
}

function ednsBytes({ isSecure }: Edns, extendedCode: number): Buffer {
  const flags = isSecure ? 0x80 : 0
  const size = [udpPayloadMax >> 8, udpPayloadMax & 0xff]
  return Buffer.from([0, 0, 41, ...size, extendedCode, 0, flags, 0, 0, 0])
}
