/** Keeps links, addresses and routes, on the machine and in the network namespaces at the other end of our links. */

import { existsSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { succeeds } from '../../base/attempt.ts'
import { run } from '../../base/run.ts'
import { BridgePorts } from './bridge-ports.ts'
import type { Pass, Reconciler, Topic } from './item.ts'
import {
  changesFor,
  type ListedLink,
  type ListedRoute,
  type Listing,
  type NetworkSpec,
} from './network-changes.ts'

export interface NetworkItem extends NetworkSpec {
  readonly kind: 'network'
}

type Step = Omit<Pass<NetworkSpec>, 'topics'>

export class Network implements Reconciler<NetworkItem> {
  /** By link, the topic of the namespace at its other end. A link is missing here until that end is set up. */
  #peers = new Map<string, Topic>()
  readonly #ports = new BridgePorts()

  follows(topic: Topic, { links, routes }: NetworkItem): boolean {
    if (topic === 'network' || topic === 'all') return links.length + routes.length > 0
    return [...this.#peers.values()].includes(topic)
  }

  async reconcile(pass: Pass<NetworkItem>): Promise<void> {
    const { before, wanted, topics, repaired } = pass
    const errors: unknown[] = []
    const note = (error: unknown): void => void errors.push(error)
    const paired = wanted.links.filter(({ peer }) => peer !== undefined && existsSync(peer.file))
    let listing = await list(['ip'], wanted)
    const missing = paired.filter(({ name }) => !listing.links.has(name))
    for (const { name, peer } of missing) {
      this.#peers.delete(name)
      const words = `ip link add name ${name} type veth peer name eth0 netns`.split(' ')
      await run([...words, peer!.file]).catch(note)
    }
    const detached = this.#ports.changesFor(wanted, listing)
    // A container may end meanwhile.
    for (const { what, command } of detached)
      if (await succeeds(run(['ip', ...command.split(' ')]))) repaired(what)
    if (missing.length + detached.length > 0) listing = await list(['ip'], wanted)
    const peers = new Map<string, Topic>()
    for (const { name, peer } of paired) {
      const topic: Topic = `namespace ${listing.links.get(name)?.link_netnsid ?? -1}`
      const ip = ['nsenter', `--net=${peer!.file}`, 'ip']
      const step: Step = {
        before: before?.links.find((link) => link.name === name)?.peer,
        wanted: peer!,
        repaired: (what) => repaired(`${what} behind ${name}`),
      }
      try {
        const isSame = this.#peers.has(name) && isDeepStrictEqual(step.before, peer)
        if (!isSame || topics.has(topic)) await apply(ip, await list(ip, peer!), step)
        peers.set(name, topic)
      } catch (error) {
        note(error)
      }
    }
    this.#peers = peers
    await apply(['ip'], listing, pass)
    if (errors.length > 0) throw errors[0]
  }
}

async function list(ip: readonly string[], { range, routes }: NetworkSpec): Promise<Listing> {
  const tables = routes.some(({ type }) => type === 'local') ? ['main', 'local'] : ['main']
  const queries = ['address show', ...tables.map((it) => `route show table ${it} root ${range}`)]
  const command = [...ip, '-details', '-json', '-Numeric', '-batch', '-']
  const output = await run(command, `${queries.join('\n')}\n`)
  const [links, ...found] = output.trim().split('\n')
  return {
    links: new Map((JSON.parse(links!) as ListedLink[]).map((link) => [link.ifname, link])),
    routes: found.flatMap((line) => JSON.parse(line) as ListedRoute[]),
  }
}

/** One failing command does not hold up the others. A change is a repair if the last item needs it too. */
async function apply(ip: readonly string[], listing: Listing, step: Step): Promise<void> {
  const changes = changesFor(step.wanted, listing)
  if (changes.length === 0) return
  const batch = changes.map(({ command }) => `${command}\n`).join('')
  const error = await run([...ip, '-force', '-batch', '-'], batch).then(
    () => undefined,
    (thrown: Error) => thrown,
  )
  const lines = [...(error?.message.matchAll(/ -:(\d+)$/gm) ?? [])]
  if (error !== undefined && lines.length === 0) throw error
  const failed = new Set(lines.map(([, line]) => changes[Number(line) - 1]!))
  const drift = new Set(step.before && changesFor(step.before, listing).map((it) => it.command))
  const repairs = changes.filter((change) => drift.has(change.command) && !failed.has(change))
  for (const { what } of repairs) step.repaired(what)
  if ([...failed].some(({ isOptional }) => !isOptional)) throw error
}
