/**
 * Reads DNS queries. It does without the library, which makes room for as many records as a header claims, so that a
 * packet of 38 bytes could keep it busy for a millisecond.
 */

export interface Query {
  /** The name as it is in the packet, in lower case: a byte in front of each label says how long that is. */
  readonly name: string
  readonly type: number
  /** Where the question ends. */
  readonly end: number
  /** Where the last label of the name begins. */
  readonly lastLabel: number
  /** What the client says of itself by EDNS, if it does. */
  readonly edns: Edns | undefined
}

export interface Edns {
  /** What it takes by UDP. */
  readonly payload: number
  readonly version: number
  /** It understands DNSSEC. */
  readonly isSecure: boolean
}

export const rcodes = {
  ...{ none: 0, malformed: 1, failed: 2, noSuchName: 3, notImplemented: 4, refused: 5 },
} as const

export const headerLength = 12
/** With the lengths of its labels, and the end. */
const nameLengthMax = 255
const labelLengthMax = 63
const internet = 1
const optType = 41
/** A client may send EDNS, and a signature. */
const additionalsMax = 2
/** Of what comes after these, a server sends the zone as a whole, which nobody may have. */
const transferTypes = [251, 252]

/**
 * Returns the query, or the code with which it is refused. Undefined is for what is no query, which gets no answer:
 * two servers would else answer each other for ever.
 */
export function readQuery(bytes: Buffer): Query | number | undefined {
  if (bytes.length < headerLength || (bytes[2]! & 0x80) !== 0) return undefined
  if ((bytes[2]! & 0x78) !== 0) return rcodes.notImplemented
  const additionals = bytes.readUInt16BE(10)
  const isUsual = bytes.readUInt32BE(4) === 0x10000 && bytes.readUInt16BE(8) === 0
  if (!isUsual || additionals > additionalsMax) return rcodes.malformed
  const name = readName(bytes)
  if (name === undefined || name.end + 4 > bytes.length) return rcodes.malformed
  const end = name.end + 4
  const type = bytes.readUInt16BE(name.end)
  if (bytes.readUInt16BE(name.end + 2) !== internet || transferTypes.includes(type))
    return rcodes.refused
  const edns = additionals === 0 ? undefined : readEdns(bytes, end)
  if (edns === null) return rcodes.malformed
  const text = bytes.toString('latin1', headerLength, name.end).toLowerCase()
  return { name: text, type, end, lastLabel: name.lastLabel, edns }
}

/** Whether the name has only one label. */
export function isShort({ name }: Pick<Query, 'name'>): boolean {
  return name.length > 1 && name.length === 2 + name.charCodeAt(0)
}

/** The labels of a name as it is in a packet. */
export function labelsIn(name: string): string[] {
  const labels: string[] = []
  for (let at = 0; name.charCodeAt(at) > 0; at += 1 + name.charCodeAt(at))
    labels.push(name.slice(at + 1, at + 1 + name.charCodeAt(at)))
  return labels
}

/** A question has nothing before it that its name could point to, so a pointer is malformed. */
function readName(bytes: Buffer): { end: number; lastLabel: number } | undefined {
  let at = headerLength
  let lastLabel = at
  while (at < bytes.length && at - headerLength < nameLengthMax) {
    const length = bytes[at]!
    if (length === 0) return { end: at + 1, lastLabel }
    if (length > labelLengthMax) return undefined
    lastLabel = at
    at += 1 + length
  }
  return undefined
}

/** Looks only at the first of the further records, where all clients have it. Returns null if that is malformed. */
function readEdns(bytes: Buffer, at: number): Edns | undefined | null {
  if (at + 11 > bytes.length) return null
  if (bytes[at] !== 0 || bytes.readUInt16BE(at + 1) !== optType) return undefined
  if (at + 11 + bytes.readUInt16BE(at + 9) > bytes.length) return null
  const isSecure = (bytes[at + 7]! & 0x80) !== 0
  return { payload: bytes.readUInt16BE(at + 3), version: bytes[at + 6]!, isSecure }
}
