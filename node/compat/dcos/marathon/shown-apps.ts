/** An app as clients get it, with what they have asked to have embedded. */
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { type Call, timeText } from '../http/call.ts'
import { detailsOf } from '../http/refusal.ts'
import type { App } from '../schema/app.ts'
import type { Entry, Site } from '../store/site.ts'
import { progressOf } from './progress.ts'
import { countsOf, lastFailureOf, presentOf, readinessOf, shownTask } from './shown-tasks.ts'

/** Marathon takes `app.tasks` and `apps.tasks` alike. */
export function embedsOf({ query }: Call, ...usual: string[]): Set<string> {
  const asked = query.getAll('embed').map((each) => each.replace(/^(group\.)?apps?\./, ''))
  const implied = asked.includes('failures') ? ['lastTaskFailure', 'tasks'] : []
  return new Set(['counts', 'deployments', ...usual, ...asked, ...implied])
}

/** The command line of DC/OS reads these without asking whether they are there. */
const nulls = { cmd: null, args: null, user: null, container: null }

export function shownDefinition(app: App, at: number) {
  return { ...nulls, ...app, version: timeText(at) }
}

export function shownApp(site: Site, entry: Entry<App>, embeds: ReadonlySet<string>) {
  const { id, definition: app, changedAt, stored } = entry
  const present = embeds.size === 0 ? [] : presentOf(site, entry)
  const { specAt, countAt } = site.timesOf(id)
  const embedded = {
    counts() {
      const { staged, running, healthy, unhealthy } = countsOf(app, present)
      const ofHealth = { tasksHealthy: healthy, tasksUnhealthy: unhealthy }
      return { tasksStaged: staged, tasksRunning: running, ...ofHealth }
    },
    deployments() {
      const { isActive, deployment } = progressOf(site, entry)
      return { deployments: isActive ? [{ id: deployment }] : [] }
    },
    readiness: () => ({
      readinessCheckResults: progressOf(site, entry).isActive ? readinessOf(app, present) : [],
    }),
    tasks: () => ({ tasks: present.map((each) => shownTask(site, entry, each)) }),
    lastTaskFailure: () => ({ lastTaskFailure: lastFailureOf(site, entry) }),
    taskStats: () => ({ taskStats: statsOf(site, app, present, countAt) }),
    warnings: () => ({ warnings: detailsOf(stored?.content.warnings ?? []) }),
  }
  const wanted = Object.entries(embedded).filter(([name]) => embeds.has(name))
  const versionInfo = {
    lastScalingAt: timeText(Math.max(specAt, countAt)),
    lastConfigChangeAt: timeText(specAt),
  }
  const parts = wanted.map(([, part]) => part())
  return Object.assign(shownDefinition(app, changedAt), { versionInfo }, ...parts) as object
}

function statsOf({ now }: Site, app: App, present: readonly AllocationView[], scaledAt: number) {
  const of = (some: readonly AllocationView[]) => {
    const lives = some
      .flatMap(({ body }) => (body.runningSince === null ? [] : (now - body.runningSince) / 1000))
      .sort((a, b) => a - b)
    if (lives.length === 0) return undefined
    const averageSeconds = lives.reduce((sum, each) => sum + each) / lives.length
    const lifeTime = { averageSeconds, medianSeconds: lives[lives.length >> 1] }
    return { stats: { counts: countsOf(app, some), lifeTime } }
  }
  const younger = present.filter(({ body }) => (body.runningSince ?? 0) >= scaledAt)
  return {
    startedAfterLastScaling: of(younger),
    withLatestConfig: of(present.filter(({ isCurrent }) => isCurrent)),
    withOutdatedConfig: of(present.filter(({ isCurrent }) => !isCurrent)),
    totalSummary: of(present),
  }
}
