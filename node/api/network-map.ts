/** The paths between nodes as the API shows them: the links of the agents, and the tunnels of the mesh. */
import { boolean, type Infer, list, literal, object, optional } from '../../protocol/base/schema.ts'
import { having } from '../base/json/shapes.ts'
import { anyText, measured, memberId, whole } from './shapes.ts'

/** So many agents are asked, each about the others: 992 paths at most. */
export const askedMax = 32

const nodesMax = 100_000

const waySchema = having({
  /** `idle`: it has not been used lately, and was not tested. */
  kind: literal('direct', 'relayed', 'none', 'idle'),
  /** The node that relays. */
  via: optional(memberId),
  /** The round-trip time. */
  latencyMs: optional(measured),
  /** Small packets arrive, and those of the full MTU do not. */
  isMtuFaulty: optional(boolean()),
})

const pathSchema = having({
  from: memberId,
  to: memberId,
  /** How the agents reach each other. */
  agent: waySchema,
  /** How the tasks do. It is left out unless both nodes are on the mesh. */
  tunnel: optional(waySchema),
})

export const pathsSchema = having({ items: list(pathSchema, nodesMax) })

const nodeSchema = object({
  id: memberId,
  name: anyText,
  /** Its label `site`. */
  site: optional(anyText),
  alive: boolean(),
  /** Present if other nodes cannot dial it: the live nodes that relay for it. */
  relays: optional(list(memberId, 8)),
})

export const networkMapSchema = object({
  nodes: list(nodeSchema, nodesMax),
  /** How many agents have told their paths, and the ones that were asked in vain. */
  answered: whole,
  silent: list(memberId, askedMax),
  paths: list(pathSchema, nodesMax),
})

export type Way = Infer<typeof waySchema>
export type NodePath = Infer<typeof pathSchema>
export type MapNode = Infer<typeof nodeSchema>
export type NetworkMap = Infer<typeof networkMapSchema>
