/**
 * Hashes that every member computes alike, made of MurmurHash3's mixing of 32-bit integers. They place keys on rings
 * and fingerprint the replicated state. They resist accidents, not adversaries: whoever has the cluster's key could
 * make two records collide.
 */

/** MurmurHash3's fmix32. It maps 32-bit integers one to one, and each bit of the input changes half of the output. */
export function mix32(value: number): number {
  let h = value | 0
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return (h ^ (h >>> 16)) >>> 0
}

/** A hash of 32 bits over the UTF-16 code units of the text, with one round of MurmurHash3 for each. */
export function hashText(text: string, seed = 0): number {
  let h = seed | 0
  for (let i = 0; i < text.length; i++) {
    let k = Math.imul(text.charCodeAt(i), 0xcc9e2d51)
    k = Math.imul((k << 15) | (k >>> 17), 0x1b873593)
    h ^= k
    h = (Math.imul((h << 13) | (h >>> 19), 5) + 0xe6546b64) | 0
  }
  return mix32(h ^ text.length)
}

/** Two independent hashes of 32 bits as sixteen hexadecimal digits, for names that people see. */
export function fingerprint(text: string): string {
  return hashName(hashText(text, 0x2545f491), hashText(text, 0x5bd1e995))
}

const nameLength = 16

/** A hash of 64 bits as sixteen hexadecimal digits. */
export function hashName(high: number, low: number): string {
  return hex32(high) + hex32(low)
}

/** The halves of a hash that is given as text. They are NaN, which equals nothing, if the text is no hash. */
export function hashWords(name: string): { readonly high: number; readonly low: number } {
  if (name.length !== nameLength) return { high: Number.NaN, low: Number.NaN }
  return { high: Number.parseInt(name.slice(0, 8), 16), low: Number.parseInt(name.slice(8), 16) }
}

const hexOfByte = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'))

export function hex32(value: number): string {
  const high = hexOfByte[value >>> 24]! + hexOfByte[(value >>> 16) & 255]!
  return high + hexOfByte[(value >>> 8) & 255]! + hexOfByte[value & 255]!
}
