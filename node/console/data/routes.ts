/** The ingress routes, for their own page and for the pages of jobs and services. */
import type { ShownRoute } from '../../features/ingress/routes.ts'
import { list } from './client.ts'
import { jobEvents } from './cluster.ts'
import { type Live, live } from './live.ts'

export function readRoutes(): Promise<ShownRoute[]> {
  return list<ShownRoute>('/v1/routes')
}

export const routes: Live<ShownRoute[]> = live(readRoutes, { on: jobEvents })
