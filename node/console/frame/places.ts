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
  {
    page: 'packages',
    word: 'Packages',
    load: async () => (await import('./small-pages.ts')).PackagesPage,
  },
  {
    page: 'services',
    word: 'Services',
    load: async () => (await import('./small-pages.ts')).ServicesPage,
  },
  {
    page: 'routes',
    word: 'Routes',
    load: async () => (await import('./small-pages.ts')).RoutesPage,
  },
  {
    page: 'network',
    word: 'Network',
    load: async () => (await import('./small-pages.ts')).NetworkPage,
  },
  {
    page: 'schedules',
    word: 'Schedules',
    load: async () => (await import('./small-pages.ts')).SchedulesPage,
  },
  {
    page: 'frameworks',
    word: 'Frameworks',
    load: async () => (await import('./small-pages.ts')).FrameworksPage,
  },
  {
    page: 'resources',
    word: 'Custom resources',
    load: async () => (await import('./small-pages.ts')).ResourcesPage,
  },
  {
    page: 'volumes',
    word: 'Volumes',
    load: async () => (await import('./small-pages.ts')).VolumesPage,
  },
  {
    page: 'artifacts',
    word: 'Artifacts',
    load: async () => (await import('./small-pages.ts')).ArtifactsPage,
  },
  {
    page: 'secrets',
    word: 'Secrets',
    load: async () => (await import('./small-pages.ts')).SecretsPage,
  },
  {
    page: 'events',
    word: 'Events',
    load: async () => (await import('./small-pages.ts')).EventsPage,
  },
  {
    page: 'access',
    word: 'Access',
    load: async () => (await import('./small-pages.ts')).AccessPage,
  },
  {
    page: 'simulations',
    word: 'Simulations',
    load: async () => (await import('./small-pages.ts')).SimulationsPage,
  },
  {
    page: 'settings',
    word: 'Settings',
    load: async () => (await import('./small-pages.ts')).SettingsPage,
  },
]

export function placeOf(page: string): Place | undefined {
  return places.find((place) => place.page === page)
}
