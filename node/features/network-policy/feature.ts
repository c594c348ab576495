/** Gives instances their own addresses, and enforces network policies. It is loaded once the mesh is on. */

import type { AddressRange } from '../../../protocol/discovery/address-range.ts'
import type { Context, Feature } from '../../api/feature.ts'
import type { TaskNetwork, TaskStart } from '../../tasks/runtime/runtime.ts'
import type { Host } from '../host-state/item.ts'
import { networkPolicyRoutes } from './routes.ts'
import type { Abilities, TaskNetworks } from './task-networks.ts'
import type { FolderLabels } from './workloads.ts'

export interface NetworkPolicyFeature extends Feature {
  /** Undefined until the node has tried to set up its block. */
  abilities(): Abilities | undefined
  /** Resolves when the rules for a task on the mesh are in place, and its network is ready. */
  prepare(task: TaskStart): Promise<TaskNetwork>
}

export function networkPolicyFeature(
  context: Context,
  services: () => AddressRange,
  loadFolderLabels: () => Promise<FolderLabels>,
  host: Host,
): NetworkPolicyFeature {
  let loading: Promise<TaskNetworks> | undefined
  let networks: TaskNetworks | undefined
  let isRunning = false
  const load = (): Promise<TaskNetworks> => {
    loading ??= import('./task-networks.ts').then(({ TaskNetworks }) => {
      networks = new TaskNetworks({ ...context, services, loadFolderLabels, host })
      context.controllers.run(networks.controller)
      return networks
    })
    return loading
  }
  const follow = (): void => {
    if (networks !== undefined) networks.controller.resync()
    else if (isRunning && context.view().meshSetting() !== undefined)
      load().catch((error) => context.onError(error, 'loading the networks of tasks'))
  }
  return {
    routes: networkPolicyRoutes(context.backend),
    start() {
      isRunning = true
      follow()
    },
    async stop() {
      isRunning = false
      await (await loading)?.close(context.keepsTasks)
    },
    onChange: follow,
    conditions() {
      if (networks === undefined) follow()
      return networks?.conditions() ?? []
    },
    abilities() {
      if (networks === undefined) follow()
      return networks?.abilities
    },
    prepare: async (task) => await (await load()).prepare(task),
  }
}
