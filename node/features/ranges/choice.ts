/** Chooses the ranges of a new cluster, and finds what collides with those of an existing one. */
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { cidrs, usualRange } from '../../../protocol/discovery/address-range.ts'
import { meshDefaults } from '../../../protocol/records/mesh.ts'
import { overlaps, parseRange } from '../../../protocol/records/mesh-range.ts'
import { rangeAt, readMachineUse, type Use } from './machine-use.ts'

/** Networks often have both ends of 10.0.0.0/8, Podman has 10.88.0.0/16 and Docker 172.16.0.0/12. Those come late. */
const alternatives = [
  ...new Set([
    ...[48, 176, 192, 208, 64, 224].map((second) => `10.${second}.0.0/12`),
    ...cidrs.filter((cidr) => !cidr.startsWith('172.')),
    ...cidrs,
  ]),
].filter((cidr) => cidr !== usualRange.cidr && cidr !== meshDefaults.cidr)

/** Only the parts of a range that are in use are routed, so a wider route or a passing connection is no collision. */
export function collisionWith(cidr: string, uses: readonly Use[]): Use | undefined {
  const own = parseRange(cidr)
  if (own === undefined) return undefined
  return uses.find(
    ({ kind, range }) =>
      kind !== 'connection' && (kind !== 'route' || range.size <= own.size) && overlaps(own, range),
  )
}

/** Prefers `usual`. `taken` are addresses and networks that the range must not overlap. */
export function chooseRange(usual: string, uses: readonly Use[], taken: readonly string[]): string {
  const possible = [usual, ...alternatives].filter((cidr) => !overlapsAny(cidr, taken))
  const usesOf = (cidr: string): Use[] => {
    const own = parseRange(cidr)!
    return uses.filter(({ range }) => overlaps(own, range))
  }
  const harmless = possible.filter((cidr) => collisionWith(cidr, uses) === undefined)
  return (
    harmless.find((cidr) => usesOf(cidr).length === 0) ??
    harmless.find((cidr) => usesOf(cidr).every(({ kind }) => kind === 'route')) ??
    harmless[0] ??
    possible[0] ??
    usual
  )
}

export function overlapsAny(cidr: string, places: readonly string[]): boolean {
  const own = parseRange(cidr)!
  return places.flatMap((place) => rangeAt(place) ?? []).some((range) => overlaps(own, range))
}

/** Avoids what this machine uses, and the addresses and service ranges of all nodes. */
export async function chooseMeshRange(view: ClusterView): Promise<string> {
  const uses = await readMachineUse()
  const taken = view
    .nodeBriefs()
    .flatMap(({ body }) => body ?? [])
    .flatMap(({ serviceCidr = usualRange.cidr, host, bindHost = host, addresses }) => [
      serviceCidr,
      host,
      bindHost,
      ...addresses.map((address) => address.split('/')[2] ?? ''),
    ])
  return chooseRange(meshDefaults.cidr, uses, taken)
}
