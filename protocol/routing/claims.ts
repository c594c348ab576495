/**
 * A host or a port of the ingress belongs to the folder that has asked for it first. Each record says since when it
 * asks, so all members find the same owner, also after a partition in which both sides have given it away. The age of
 * a job would not do, because an old job could then take a host by an edit.
 */
import { compareText, type Stamp } from '../base/id.ts'
import type { RouteSpec } from '../records/job/service.ts'

export interface Claim {
  /** A host, `*.example.com`, `*` for all other hosts, or a port such as `tcp:5432`. */
  readonly place: string
  readonly folder: string
  readonly since: Stamp
}

export type Stamps = { readonly [place: string]: Stamp }

export function placeOf({ host = '*', port }: RouteSpec, isUdp = false): string {
  return port === undefined ? host : `${isUdp ? 'udp' : 'tcp'}:${port}`
}

/** Returns `*.example.com` for `www.example.com`, and an empty text for a name of one label. */
export function wildcardOver(host: string): string {
  const dot = host.indexOf('.')
  return dot < 0 ? '' : `*${host.slice(dot)}`
}

export function stampIn(stamps: Stamps | undefined, place: string): Stamp | undefined {
  return stamps !== undefined && Object.hasOwn(stamps, place) ? stamps[place] : undefined
}

export class Owners {
  readonly #byPlace = new Map<string, Claim>()

  constructor(claims: readonly Claim[]) {
    const inOrder = claims.toSorted(
      (a, b) =>
        a.since - b.since || compareText(a.folder, b.folder) || compareText(a.place, b.place),
    )
    for (const claim of inOrder)
      if (!this.#byPlace.has(claim.place) && this.allows(claim.folder, claim.place))
        this.#byPlace.set(claim.place, claim)
  }

  /** A wildcard keeps others from the hosts below it, except from those that they had before. `*` keeps nobody. */
  allows(folder: string, place: string): boolean {
    const owner = this.#byPlace.get(place) ?? this.#byPlace.get(wildcardOver(place))
    return owner === undefined || owner.folder === folder
  }

  /** Since when the folder has the place. A new claim takes this over, so one job can hand a host to the next. */
  since(folder: string, place: string): Stamp | undefined {
    const owner = this.#byPlace.get(place)
    return owner?.folder === folder ? owner.since : undefined
  }
}

/** It does not name the other folder, which the reader may not be allowed to see. */
export function takenText(place: string): string {
  const what = place === '*' ? 'the route without a host' : place
  return `${what} belongs to another folder, through a job, a stopped job, an Ingress or a wildcard: choose another one`
}
