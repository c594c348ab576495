/**
 * `--mesh` switches the mesh on in a cluster that has never had one. The record of the setting stays when the mesh is
 * switched off, so a restart of the agent does not undo that.
 */

import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { describeLacks, lacksFor } from '../../../protocol/records/mesh.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { AgentError } from '../../base/errors.ts'
import { after } from '../../base/timer.ts'
import { findLacks } from '../mesh/lacks.ts'
import { conditions } from './conditions.ts'
import type { MeshWish } from './settings.ts'

const waitMs = 250
const retryMs = 2000

export function meshFlagFeature(
  context: Context,
  wish: MeshWish | undefined,
  joins: boolean,
): Feature {
  if (wish === undefined) return {}
  const flag = new MeshFlag(context, wish)
  return {
    open: async () => {
      if (!joins) requireAbility(context, wish)
    },
    start: () => flag.tryAfter(0),
    stop: () => flag.stop(),
    conditions: () => (flag.refusal === undefined ? [] : [flag.refusal]),
  }
}

/** A new cluster with a mesh that its only node cannot run would start no job with ports. */
function requireAbility({ view, self }: Context, { tunnel }: MeshWish): void {
  const isNew =
    view().meshSetting() === undefined &&
    view()
      .nodeBriefs()
      .every(({ id }) => id === self)
  const lacks = isNew ? lacksFor({ lacks: findLacks() }, tunnel) : []
  if (lacks.length === 0) return
  const cure = 'provide that, or start the agent without --mesh'
  throw new AgentError('setting-invalid', `--mesh needs ${describeLacks(lacks)}: ${cure}`)
}

class MeshFlag {
  refusal: Condition | undefined
  readonly #context: Context
  readonly #wish: MeshWish
  #cancel: (() => void) | undefined
  #isStopped = false

  constructor(context: Context, wish: MeshWish) {
    this.#context = context
    this.#wish = wish
  }

  tryAfter(delayMs: number): void {
    if (this.#isStopped) return
    this.#cancel = after(delayMs, () => {
      this.#try().catch((error) => this.#context.onError(error, '--mesh'))
    })
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel?.()
  }

  async #try(): Promise<void> {
    const { backend, self, isReady, view, onChanged } = this.#context
    if (view().meshSetting() !== undefined) {
      this.refusal = undefined
      return onChanged()
    }
    const own = view().node(self)?.body
    const others = view()
      .nodeBriefs()
      .filter(({ id }) => id !== self)
    const isFirst = !own?.joins && others.length === 0
    // Another node may have the setting already.
    const isInformed = others.some(({ state }) => state === 'alive') && view().apartMs() < Infinity
    if (!isReady() || own?.mesh === undefined || !(isFirst || isInformed))
      return this.tryAfter(waitMs)
    const command = { type: 'set-mesh', isOn: true, ...this.#wish } as const
    const reply = await backend.request({ ...command, copies: 1 })
    if (reply.ok) return this.tryAfter(0)
    this.refusal = raise(conditions.refused, `--mesh: ${reply.problem.detail}`)
    onChanged()
    this.tryAfter(retryMs)
  }
}
