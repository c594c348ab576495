/** The routes and the metric of conflicts. The core finds the conflicts. */
import type { Context, Feature } from '../../api/feature.ts'
import type { FindLostObjects } from './restoration.ts'
import { conflictRoutes } from './routes.ts'

export function conflictsFeature(
  { backend, view }: Context,
  findObjects: FindLostObjects,
): Feature {
  return {
    routes: conflictRoutes(backend, findObjects),
    metrics: [
      {
        name: 'conflicts',
        help: 'Acknowledged changes that lost to concurrent ones and were not dismissed',
        type: 'gauge',
        read: () => view().conflicts().length,
      },
    ],
  }
}
