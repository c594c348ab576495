/**
 * The APIs of some other agents that answer now. A console goes on with one of them if its own agent dies. Each agent
 * knows only the address of its own API, so the others are asked, and their answers are remembered for a minute.
 */

import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { ClusterView, NodeBrief } from '../../../protocol/contract/view.ts'
import { isLoopback } from '../../http/auth.ts'

/** So many are told, and at most twice as many are asked: some on other machines, and some on this one. */
export const agentsMax = 8
const rememberedMs = 60_000

export interface OtherAgent {
  readonly node: string
  readonly nodeId: MemberId
  readonly api: string
  /** An API that other machines reach asks for a token. */
  readonly needsToken: boolean
}

export interface Asking {
  view(): ClusterView
  /** The address of this agent's own API. */
  api(): string
  /** Resolves with the address of the member's API, or with undefined if it does not answer in time. */
  apiOf(member: MemberId): Promise<string | undefined>
}

export class OtherAgents {
  readonly #asking: Asking
  #found: Promise<readonly OtherAgent[]> | undefined
  #askedAt = 0
  #candidates = 0

  constructor(asking: Asking) {
    this.#asking = asking
  }

  async list(now: number): Promise<OtherAgent[]> {
    const view = this.#asking.view()
    // A list from before the others joined would leave a client with nowhere to go.
    const hasGrown = this.#candidates < agentsMax && countCandidates(view) > this.#candidates
    if (this.#found === undefined || hasGrown || now - this.#askedAt >= rememberedMs) {
      this.#candidates = countCandidates(view)
      this.#askedAt = now
      this.#found = this.#find()
    }
    return (await this.#found).filter(({ nodeId }) => isPresent(view.memberState(nodeId)))
  }

  async #find(): Promise<OtherAgent[]> {
    const view = this.#asking.view()
    const isPublic = !isLocal(this.#asking.api())
    const { here, elsewhere } = candidates(view)
    const isHere = new Set(here)
    const asked = [...elsewhere, ...here].map(async (node) => {
      const api = await this.#asking.apiOf(node.id)
      if (api === undefined) return []
      const needsToken = !isLocal(api)
      // Only clients on that machine can use it, and this agent has such clients only if its own API is local, too.
      if (!needsToken && (isPublic || !isHere.has(node))) return []
      return [{ node: node.body?.name ?? node.id, nodeId: node.id, api, needsToken }]
    })
    return (await Promise.all(asked)).flat().slice(0, agentsMax)
  }
}

/** Those to which there is a link already answer first. */
function candidates(view: ClusterView): { here: NodeBrief[]; elsewhere: NodeBrief[] } {
  const host = view.node(view.self)?.body?.host
  const others = view
    .nodeBriefs()
    .filter(({ id, state }) => id !== view.self && state === 'alive')
    .sort((a, b) => Number(b.linked) - Number(a.linked))
  const isHere = ({ body }: NodeBrief) => body?.host === host
  return {
    here: others.filter(isHere).slice(0, agentsMax),
    elsewhere: others.filter((each) => !isHere(each)).slice(0, agentsMax),
  }
}

function countCandidates(view: ClusterView): number {
  const { here, elsewhere } = candidates(view)
  return [...here, ...elsewhere].filter(({ body }) => body).length
}

function isLocal(api: string): boolean {
  return isLoopback(new URL(api).hostname.replace(/^\[|\]$/g, ''))
}
