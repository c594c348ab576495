/**
 * `--mesh` switches the mesh on in a cluster that has never had one. The record of the setting stays when the mesh is
 * switched off, so a restart of the agent does not undo that.
 */

import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { describeLacks, lacksFor } from '../../../protocol/records/mesh.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { invalidSetting } from '../../base/errors.ts'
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
  const { backend, view, onChanged } = context
  let refusals: Condition[] = []
  const reconcile = async (): Promise<Result> => {
    if (view().meshSetting() !== undefined) {
      refusals = []
      return onChanged()
    }
    if (!isInformed(context)) return { requeueAfterMs: waitMs }
    const reply = await backend.request({ type: 'set-mesh', isOn: true, ...wish, copies: 1 })
    if (reply.ok) return { requeueAfterMs: 0 }
    refusals = [raise(conditions.refused, `--mesh: ${reply.problem.detail}`)]
    onChanged()
    return { requeueAfterMs: retryMs }
  }
  return {
    open: async () => {
      if (!joins) requireAbility(context, wish)
    },
    controllers: [new Controller({ name: 'mesh-flag', reconcile })],
    conditions: () => refusals,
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
  throw invalidSetting(`--mesh needs ${describeLacks(lacks)}: ${cure}`)
}

/** Whether this node has described its mesh, and would know of a setting. */
function isInformed({ self, isReady, view }: Context): boolean {
  const own = view().node(self)?.body
  const others = view()
    .nodeBriefs()
    .filter(({ id }) => id !== self)
  const isFirst = !own?.joins && others.length === 0
  // Another node may have the setting already.
  const hasCompared = others.some(({ state }) => state === 'alive') && view().apartMs() < Infinity
  return isReady() && own?.mesh !== undefined && (isFirst || hasCompared)
}
