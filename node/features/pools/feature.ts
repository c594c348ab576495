/** Adds and removes the machines of node pools, by calling the operator's hook. */
import { raise } from '../../../protocol/records/condition.ts'
import type { Context, Feature } from '../../api/feature.ts'
import type { ArtifactsFeature } from '../artifacts/feature.ts'
import type { DeletionsFeature } from '../deletions/feature.ts'
import { conditions } from './conditions.ts'
import { readPoolsFile } from './config.ts'
import { NodeScaler } from './node-scaler.ts'
import { poolRoutes } from './routes.ts'

const failing = raise(conditions.hookFailing, 'the hook of --pools fails')

/** Throws an AgentError if the file of `--pools` is invalid. */
export function poolsFeature(
  context: Context,
  file: string | undefined,
  { gate }: DeletionsFeature,
  { artifacts }: ArtifactsFeature,
): Feature {
  const { backend, logger, controllers } = context
  if (file === undefined) return { routes: poolRoutes(backend, undefined) }
  const scaler = new NodeScaler(readPoolsFile(file), {
    backend,
    logger,
    gate,
    timers: controllers.timers,
    evacuate: (member) => artifacts.care.evacuate(member),
  })
  return {
    routes: poolRoutes(backend, scaler),
    metrics: [
      {
        name: 'pool_hook_failures',
        help: 'Failed steps of node pools',
        type: 'counter',
        read: () => scaler.failures,
      },
    ],
    controllers: [scaler.controller],
    conditions: () => (scaler.isFailing() ? [failing] : []),
  }
}
