/** The routes and the metric of conflicts. The core finds the conflicts. */
import type { Context, Feature } from '../../api/feature.ts'
import { conflictRoutes } from './routes.ts'

export function conflictsFeature({ backend, view }: Context): Feature {
  return {
    routes: conflictRoutes(backend),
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
