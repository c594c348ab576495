/**
 * `--mesh` switches the mesh on in a cluster that has never had one. The record of the setting stays when the mesh is
 * switched off, so a restart of the agent does not undo that.
 */

import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { describeLacks, lacksFor } from '../../../protocol/records/mesh.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { invalidSetting } from '../../base/errors.ts'
import { RuntimeFailure } from '../../tasks/runtime/runtime.ts'
import { findLacks } from '../mesh/lacks.ts'
import { chooseMeshRange, collisionWith, overlapsAny } from '../ranges/choice.ts'
import { readMachineUse } from '../ranges/machine-use.ts'
import type { ServiceRange } from '../ranges/service-range.ts'
import { conditions } from './conditions.ts'
import type { MeshWish } from './settings.ts'

const waitMs = 250
const retryMs = 2000

export function meshFlagFeature(
  context: Context,
  wish: MeshWish | undefined,
  joins: boolean,
  services: ServiceRange,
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
    const cidr = wish.cidr ?? (await chooseMeshRange(view()))
    if (view().meshSetting() !== undefined) return { requeueAfterMs: 0 }
    const reply = await backend.request({ type: 'set-mesh', isOn: true, ...wish, cidr, copies: 1 })
    if (reply.ok) return { requeueAfterMs: 0 }
    refusals = [raise(conditions.refused, `--mesh: ${reply.problem.detail}`)]
    onChanged()
    return { requeueAfterMs: retryMs }
  }
  return {
    open: async () => {
      if (!joins && isNewCluster(context)) await requireAbility(wish, services.current.cidr)
    },
    taskHooks: {
      // The core admits nothing outside the mesh, but an allocation may be older than the flag.
      prestart({ mesh, ports }) {
        const isExposed = mesh === undefined && Object.keys(ports).length > 0
        if (!isExposed || view().meshSetting()?.isOn === false) return {}
        const message = 'the agent has --mesh, and this instance has ports outside the mesh'
        throw new RuntimeFailure('network-failed', message, true)
      },
    },
    controllers: [new Controller({ name: 'mesh-flag', reconcile })],
    conditions: () => refusals,
  }
}

function isNewCluster({ view, self }: Context): boolean {
  const nodes = view().nodeBriefs()
  return view().meshSetting() === undefined && nodes.every(({ id }) => id === self)
}

/** A new cluster with a mesh that its only node cannot run would start no job. */
async function requireAbility({ tunnel, cidr }: MeshWish, serviceCidr: string): Promise<void> {
  const lacks = lacksFor({ lacks: findLacks() }, tunnel)
  const cure = 'provide that, or start the agent without --mesh'
  if (lacks.length > 0) throw invalidSetting(`--mesh needs ${describeLacks(lacks)}: ${cure}`)
  if (cidr === undefined) return
  const other = overlapsAny(cidr, [serviceCidr])
    ? `the range of the services, ${serviceCidr}`
    : collisionWith(
        cidr,
        (await readMachineUse()).filter(({ kind }) => kind === 'address'),
      )?.text
  if (other === undefined) return
  throw invalidSetting(
    `--mesh-cidr: ${cidr} overlaps ${other}: choose another one, or leave it out`,
  )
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
