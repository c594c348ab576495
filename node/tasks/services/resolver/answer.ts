/** What a holder says about a service. Subscribers store it in the same form. */
import { fingerprint } from '../../../../protocol/base/hash.ts'
import type { JobId } from '../../../../protocol/base/id.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import { boolean, type Infer, integer, optional } from '../../../../protocol/base/schema.ts'
import type { EndpointView, ServiceView } from '../../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import {
  type AddressRange,
  rangeOf,
  rangeSize,
  toNumber,
} from '../../../../protocol/discovery/address-range.ts'
import { serviceView } from '../../../../protocol/discovery/service-index.ts'
import { hasRestrictions } from '../../../../protocol/network-policy/own-rules.ts'
import { having, many, unlimitedText as text } from '../../../base/json/shapes.ts'

const port = integer(0, 65_535)
const flag = optional(boolean())

const endpoint = having({
  allocation: text,
  job: text,
  member: text,
  host: text,
  port,
  portName: optional(text),
  listen: optional(port),
  isUdp: flag,
  healthy: boolean(),
  isLastResort: flag,
  isStandby: flag,
  weight: integer(0, 1_000_000),
  tags: many(text),
})

const service = having({
  /** The place of its virtual IP in the range, which may differ between nodes. */
  offset: optional(integer(0, rangeSize - 1)),
  ports: many(port),
  udpPorts: many(port),
  isSticky: boolean(),
  endpoints: many(endpoint),
  /** Whether a proxy may route by this answer alone. Policies, slots and external addresses need more records. */
  isRoutable: boolean(),
})

/** `tag` changes with the content. A holder that may be behind says `isStale`. Otherwise no `service` means none. */
const answer = having({ name: text, tag: text, service: optional(service), isStale: flag })

export const answersSchema = having({ items: many(answer) })

export type Answer = Infer<typeof answer>
export type ToldService = Infer<typeof service>
/** By service: the tag of the answer that the subscriber has, or an empty text. */
export type Tags = ReadonlyMap<string, string>

export function answerFor(view: ClusterView, name: string): Answer {
  const found = view.service(name)
  if (found === undefined) return { name, tag: 'none' }
  const { address, ports, udpPorts, isSticky, endpoints, slotNames, hosts, external } = found
  const offset = address === undefined ? undefined : toNumber(address) - rangeIn(view).first
  const isRoutable = !(slotNames || hosts || external || hasRestrictions(view))
  const json = JSON.stringify({ offset, ports, udpPorts, isSticky, endpoints, isRoutable })
  return { name, tag: fingerprint(json), service: JSON.parse(json) }
}

/** Completes an answer with what the replica has. A node knows its own instances best. */
export function serviceFrom(told: ToldService, view: ClusterView, name: string): ServiceView {
  const { offset, ports, udpPorts, isSticky } = told
  const local = view.service(name)
  const endpoints = [
    ...told.endpoints.filter(({ member }) => member !== view.self),
    ...(local?.endpoints.filter(({ member }) => member === view.self) ?? []),
  ]
  const address = offset === undefined ? undefined : rangeIn(view).at(offset)
  return serviceView(name, address, { ...local, ports, udpPorts, isSticky }, endpoints)
}

/** Takes from an answer only what a complete replica lacks: the endpoints of the sharded jobs on other nodes. */
export function withToldEndpoints(
  local: ServiceView,
  told: { readonly endpoints: readonly EndpointView[] },
  sharded: readonly JobId[],
  view: ClusterView,
): ServiceView {
  const isTold = ({ job, member }: EndpointView): boolean =>
    member !== view.self && sharded.includes(job)
  const mayRun = ({ member }: EndpointView): boolean =>
    isPresent(view.memberState(member)) || (view.nodeBody(member)?.awayUntil ?? 0) > view.time()
  const endpoints = [
    ...told.endpoints.filter(isTold).filter(mayRun),
    ...local.endpoints.filter((each) => !isTold(each)),
  ]
  return { ...local, ...serviceView(local.name, local.address, local, endpoints) }
}

function rangeIn(view: ClusterView): AddressRange {
  return rangeOf(view.nodeBody(view.self) ?? {})
}
