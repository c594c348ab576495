/**
 * Finds the agents behind an entry of `--join`: an address or a DNS name, a tag of machines in a cloud, or the local
 * network. The code for a cloud or for the local network is loaded only if an entry names it.
 */

import { JoinFailure } from '../../cluster/network/join/problem.ts'
import { parseHostPort, toMultiaddr } from '../../cluster/network/wire/address.ts'
import { resolveAll } from '../../cluster/network/wire/resolve.ts'
import { type CloudName, cloudNames, loadCloud } from '../cloud/cloud.ts'

/** A seeker is an agent that looks for others. */
export interface Seeker {
  readonly cluster: string
  readonly host: string
  /** A cloud knows nothing of ports, so the machines that it names are expected to listen on this one, too. */
  readonly port: number
}

type Search = 'lan' | { readonly cloud: CloudName; readonly tag: string }

/** Returns undefined if the entry is no search. `gce:4601` is none, because a machine may be called `gce`. */
export function searchOf(entry: string): Search | undefined {
  if (entry === 'lan') return entry
  const cloud = cloudNames.find((name) => entry.startsWith(`${name}:`))
  if (cloud === undefined || parseHostPort(entry) !== undefined) return undefined
  const tag = entry.slice(cloud.length + 1)
  return (cloud === 'aws' ? /^[^=]+=./ : /./).test(tag) ? { cloud, tag } : undefined
}

/** Resolves with at least one multiaddr. Rejects with an error that `joinProblem` explains. */
export async function findAgents(entry: string, seeker: Seeker): Promise<string[]> {
  const search = searchOf(entry)
  if (search === undefined) return await resolveAll(entry)
  const found =
    search === 'lan'
      ? await (await import('./lan.ts')).findOnLan(seeker)
      : await findInCloud(search, seeker)
  return found.map(toMultiaddr)
}

/** A cloud lists 200 machines on a page, so this reads 10,000. */
const pagesMax = 50

async function findInCloud(search: Exclude<Search, 'lan'>, { host: own, port }: Seeker) {
  const cloud = await loadCloud(search.cloud)
  const hosts: string[] = []
  let pages = 0
  for await (const page of cloud.machinesWith(search.tag)) {
    hosts.push(...page.filter((host) => host !== own))
    if (++pages === pagesMax) break
  }
  if (hosts.length > 0) return hosts.map((host) => ({ host, port }))
  throw new JoinFailure('no other running machine has this tag', 'correct the tag, or start one')
}
