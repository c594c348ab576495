/** The ranges that the mesh may have. */
import { blockCount, contains, parseRange } from '../records/mesh-range.ts'

/** No machine of the internet has an address in one of these. */
export const privateRanges = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10']
/** The search for a free block may visit all blocks. */
const blocksMax = 16_384

/** Returns why no cluster can have this range. */
export function rangeProblem(cidr: string): string | undefined {
  const range = parseRange(cidr)
  if (range === undefined)
    return 'the range must be an IPv4 network that begins at its first address, such as 10.112.0.0/12'
  if (blockCount(range) < 1 || blockCount(range) > blocksMax)
    return `each node gets a /24, so the prefix of ${cidr} must be between /10 and /24`
  if (privateRanges.some((each) => contains(parseRange(each)!, range))) return undefined
  return `${cidr} has public addresses: choose a part of ${privateRanges.join(', ')}`
}
