/** All pages: where each stands in the navigation, and how it is loaded. A new page is one entry. */
import type { ComponentType } from 'preact'
import { OverviewPage } from '../overview/page.tsx'
import type { IconName } from '../parts/icon.tsx'

/** A page gets what its address says after its name, such as the id of a job, or nothing. */
export type PageComponent = ComponentType<{ id: string }>

export interface Place {
  /** The first part of the address. */
  readonly page: string
  readonly word: string
  /** Pages with an icon stand above the others, and have a tab on a phone. */
  readonly icon?: IconName
  /** The page is reached from others, and has no place in the navigation. */
  readonly isHidden?: true
  /** The overview is there at once. All others are loaded when they are opened. */
  readonly component?: PageComponent
  readonly load?: () => Promise<PageComponent>
}

export const places: readonly Place[] = [
  { page: '', word: 'Overview', icon: 'overview', component: OverviewPage },
  {
    page: 'nodes',
    word: 'Nodes',
    icon: 'nodes',
    load: async () => (await import('../node/page.tsx')).NodesPage,
  },
  {
    page: 'jobs',
    word: 'Jobs',
    icon: 'jobs',
    load: async () => (await import('../job/page.tsx')).JobsPage,
  },
  {
    page: 'capacity',
    word: 'Capacity',
    icon: 'capacity',
    load: async () => (await import('../capacity/page.tsx')).CapacityPage,
  },
  {
    page: 'what-if',
    word: 'What if',
    isHidden: true,
    load: async () => (await import('../what-if/page.tsx')).WhatIfPage,
  },
  {
    page: 'submit',
    word: 'Submit',
    isHidden: true,
    load: async () => (await import('../submit/page.tsx')).SubmitPage,
  },
  { page: 'packages', word: 'Packages', load: small('PackagesPage') },
  { page: 'services', word: 'Services', load: small('ServicesPage') },
  { page: 'routes', word: 'Routes', load: small('RoutesPage') },
  { page: 'network', word: 'Network', load: small('NetworkPage') },
  { page: 'schedules', word: 'Schedules', load: small('SchedulesPage') },
  { page: 'frameworks', word: 'Frameworks', load: small('FrameworksPage') },
  { page: 'resources', word: 'Custom resources', load: small('ResourcesPage') },
  { page: 'volumes', word: 'Volumes', load: small('VolumesPage') },
  { page: 'backups', word: 'Backups', load: small('BackupsPage') },
  { page: 'artifacts', word: 'Artifacts', load: small('ArtifactsPage') },
  { page: 'secrets', word: 'Secrets', load: small('SecretsPage') },
  { page: 'events', word: 'Events', load: small('EventsPage') },
  { page: 'access', word: 'Access', load: small('AccessPage') },
  { page: 'simulations', word: 'Simulations', load: small('SimulationsPage') },
  { page: 'settings', word: 'Settings', load: small('SettingsPage') },
  { page: 'more', word: 'More' },
]

export function placeOf(page: string): Place | undefined {
  return places.find((place) => place.page === page)
}

function small(name: keyof typeof import('./small-pages.ts')): () => Promise<PageComponent> {
  return async () => (await import('./small-pages.ts'))[name]
}
