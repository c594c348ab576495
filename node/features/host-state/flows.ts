/**
 * Keeps connection tracking in line with the rules. The kernel decides about a flow at its first packet. So a flow that
 * began under wrong rules would stay allowed, and a UDP flow would keep its wrong translation as long as it sends.
 */

import { isDeepStrictEqual } from 'node:util'
import { contains, parseAddress, parseRange } from '../../../protocol/records/mesh-range.ts'
import { readInterfaces } from '../../cluster/machine/interfaces.ts'
import { deleteUdpFlows, type Flow, trackedFlows } from './conntrack.ts'
import type { Pass, Reconciler, Topic } from './item.ts'
import { changeRules } from './listed-rules.ts'

export interface FlowsItem {
  readonly kind: 'flows'
  /** By UDP port of the machine, where it leads. Without `at` it does so at every address. */
  readonly forwards: { readonly [port: number]: { readonly to: string; readonly at?: string } }
  /** The addresses of instances. The next holder of an address must not inherit its flows. */
  readonly instances?: readonly string[]
  /** Flows from or to these ranges are examined after a repair. */
  readonly ranges?: { readonly mesh: string; readonly services: string }
  /** A table of nftables that has the `recheckSets`. After a repair they get the clients of open flows. */
  readonly recheck?: string | undefined
}

/**
 * If the kernel did not track a flow from its start, it takes whichever end sends first for the client. The
 * ports tell when it has them reversed.
 */
export const firstEphemeralPort = 32_768
export const recheckSets = { original: 'rechecked', reversed: 'reversed' } as const
/** The size of each set. */
export const recheckedMax = 262_144

export class Flows implements Reconciler<FlowsItem> {
  /** The flows that are older than the first policy. The service proxy has not marked those as its own. */
  #exempt: ReadonlySet<string> = new Set()

  follows(topic: Topic): boolean {
    return topic.startsWith('repaired nftables') || topic === 'repaired network'
  }

  async reconcile({ before, wanted, topics, repaired }: Pass<FlowsItem>): Promise<void> {
    const isRepair = topics.size > 0
    // A new process cannot tell the age of a flow, so it exempts none.
    const hadNoPolicy = before !== undefined && before.recheck === undefined
    const isFirstPolicy = hadNoPolicy && wanted.recheck !== undefined
    const gone = new Set(before?.instances).difference(new Set(wanted.instances))
    const hasNewPorts = !isDeepStrictEqual(before?.forwards ?? {}, wanted.forwards)
    if (!isRepair && !isFirstPolicy && !hasNewPorts && gone.size === 0) return
    const isMisdirected = misdirected(before, wanted)
    const [inMesh, inServices] = [within(wanted.ranges?.mesh), within(wanted.ranges?.services)]
    const stale = new Set<string>()
    const sources = new Set<string>()
    const reversed = new Set<string>()
    for await (const flow of trackedFlows()) {
      const { source, destination, port, translatedDestination: target } = flow
      const isOurs = inMesh(source) || inMesh(target) || inServices(destination)
      if (isOurs && sources.size + reversed.size < recheckedMax) {
        sources.add(`${source} . ${flow.sourcePort}`)
        if (flow.protocol === 'tcp' && isReversed(flow)) reversed.add(`${destination} . ${port}`)
      }
      if (flow.protocol !== 'udp') continue
      const isPlain = target === destination && flow.translatedSource === source
      if (gone.has(source)) stale.add(`--orig-src ${source}`)
      else if (gone.has(target)) stale.add(`--reply-src ${target}`)
      else if (isMisdirected(flow))
        stale.add(`--orig-dst ${destination} --orig-port-dst ${port} --reply-src ${target}`)
      else if (isRepair && isPlain && mayNeedNat(flow, inMesh, inServices))
        stale.add(`--orig-src ${source} --orig-dst ${destination} --reply-dst ${source}`)
      // The rules came back between a request and its reply. Further requests would pass as replies.
      else if (isRepair && isOurs && isReversed(flow))
        stale.add(
          `--orig-src ${source} --orig-port-src ${flow.sourcePort} --orig-dst ${destination}`,
        )
    }
    this.#exempt = isFirstPolicy ? sources : sources.intersection(this.#exempt)
    if (topics.has(`repaired nftables table ${wanted.recheck}`)) {
      await fill(`${wanted.recheck} ${recheckSets.original}`, sources.difference(this.#exempt))
      await fill(`${wanted.recheck} ${recheckSets.reversed}`, reversed)
    }
    const deleted = await deleteUdpFlows(stale)
    if (isRepair && deleted > 0) repaired(`connection tracking of UDP flows (${deleted})`)
  }
}

async function fill(set: string, elements: ReadonlySet<string>): Promise<void> {
  if (elements.size > 0) await changeRules([`add element ${set} { ${[...elements].join()} }`])
}

function isReversed({ sourcePort, port }: Flow): boolean {
  return sourcePort < firstEphemeralPort && port >= firstEphemeralPort
}

type Matcher = (address: string) => boolean

/** Sources are translated where a flow enters or leaves the mesh, and for the proxy at the node's address. */
function mayNeedNat({ source, destination }: Flow, inMesh: Matcher, inServices: Matcher): boolean {
  if (inServices(destination)) return false
  return inMesh(destination) ? !inMesh(source) || source.endsWith('.1') : inMesh(source)
}

function misdirected(before: FlowsItem | undefined, wanted: FlowsItem): (flow: Flow) => boolean {
  const own = readInterfaces().map(({ address }) => address)
  return ({ destination, port, translatedDestination }) => {
    const forward = wanted.forwards[port]
    const earlier = before?.forwards[port]
    if (!(forward ?? earlier) || destination.startsWith('127.') || !own.includes(destination))
      return false
    if (forward !== undefined && (forward.at ?? destination) === destination)
      return translatedDestination !== forward.to
    return translatedDestination === earlier?.to
  }
}

function within(cidr = ''): Matcher {
  const range = parseRange(cidr)
  return (address) =>
    range !== undefined && contains(range, { first: parseAddress(address)!, size: 1 })
}
