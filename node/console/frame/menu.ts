/** Decides which pages the menu lists. The others are under "More", and in the search. */
import { may } from '../data/caller.ts'
import { cluster, jobs } from '../data/cluster.ts'
import { instead } from '../data/instead.ts'

export function isInUse(page: string): boolean {
  const { inUse = [], ingress } = cluster.value.value ?? {}
  const all = jobs.value.value ?? []
  switch (page) {
    case 'services':
    case 'routes':
      // Any service may have routes, and any other node may serve them.
      return ingress !== undefined || all.some(({ services }) => services.length > 0)
    case 'schedules':
      return all.some(({ schedule, state }) => schedule !== undefined || state === 'ready')
    case 'volumes':
    case 'frameworks':
      return inUse.includes(page)
    case 'backups':
      return may('read everywhere')
    case 'network':
      return inUse.includes('mesh')
    case 'resources':
      return inUse.includes('custom-resources')
    case 'simulations':
      return instead.value !== undefined
    default:
      // To know of artifacts, every node would have to be asked.
      return page !== 'artifacts'
  }
}
