/** Downloads, stores and shares the files that tasks need. */
import type { Context, Feature } from '../../api/feature.ts'
import type { DeletionsFeature } from '../deletions/feature.ts'
import { holdingRoutes } from './holdings.ts'
import { neededFilesRoute } from './needed-files.ts'
import { artifactRoutes } from './routes.ts'
import { TaskArtifacts } from './task-artifacts.ts'

export interface ArtifactsFeature extends Feature {
  readonly artifacts: TaskArtifacts
}

export function artifactsFeature(context: Context, { gate }: DeletionsFeature): ArtifactsFeature {
  const { backend, dataDir, runtimes } = context
  const artifacts = new TaskArtifacts(dataDir, context, gate)
  return {
    artifacts,
    taskHooks: {
      prestart: (start) => artifacts.prepare(start),
      prestop: (ref) => artifacts.cancel(ref),
    },
    routes: [
      ...artifactRoutes(artifacts.artifacts),
      ...holdingRoutes(backend, artifacts.artifacts, runtimes.engine),
      neededFilesRoute(artifacts),
    ],
    controllers: [artifacts.care.controller],
  }
}
