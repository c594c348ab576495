/** What the search finds besides pages, and what one can do with a job or a node. */

import type { Allocation } from '../../api/allocations.ts'
import type { BriefJob } from '../../api/jobs.ts'
import type { Node } from '../../api/nodes.ts'
import type { StoppedJob } from '../../api/past-jobs.ts'
import type { Secret } from '../../api/secrets.ts'
import type { Service } from '../../api/services.ts'
import type { Volume } from '../../api/volumes.ts'
import { withoutParts } from '../../client/object-parts.ts'
import { pathOf } from '../../client/requests.ts'
import type { ShownRoute } from '../../features/ingress/routes.ts'
import type { Variable } from '../../features/variables/routes.ts'
import { linkTo } from '../data/address.ts'
import { whenIs } from '../data/amounts.ts'
import { may } from '../data/caller.ts'
import { ask, list } from '../data/client.ts'
import { jobs, nodes } from '../data/cluster.ts'
import { readRoutes } from '../data/routes.ts'
import { conditionOf as conditionOfJob } from '../jobs/condition.ts'
import { conditionOf as conditionOfNode } from '../nodes/condition.ts'
import type { State } from '../parts/states.ts'
import { certificatesOf, nameOf, stateOf } from '../routes/condition.ts'
import type { Findable } from './rank.ts'

export interface Thing extends Findable {
  readonly kind: string
  /** What is to be said about it. */
  readonly note?: string
  readonly state?: State
  /** Where it is shown, also after something was done with it. */
  readonly link: string
  /** Asks the agent to do what the name says. */
  readonly act?: () => Promise<unknown>
  /** It moves or restarts what runs, so it has to be chosen twice. */
  readonly isGrave?: boolean
}

/** What the console does not know anyway is read when the search is opened. */
export async function readMore(): Promise<Thing[]> {
  const [services, secrets, variables, volumes, stopped, routes] = await Promise.all([
    list<Service>('/v1/services'),
    list<Secret>('/v1/secrets'),
    // A simulated run does not answer all of these.
    list<Variable>('/v1/variables').catch(() => []),
    list<Volume>('/v1/volumes').catch(() => []),
    list<StoppedJob>('/v1/stopped-jobs'),
    readRoutes().catch(() => []),
  ])
  return [
    ...services.map(({ name, endpoints }) => ({
      kind: 'Service',
      name,
      note: endpoints.length === 1 ? '1 endpoint' : `${endpoints.length} endpoints`,
      link: linkTo('services', name),
    })),
    ...routesAndCertificates(routes),
    ...withoutParts(secrets).map(({ name }) => ({ kind: 'Secret', name, link: linkTo('secrets') })),
    ...withoutParts(variables).map(({ name }) => ({
      kind: 'Variable',
      name,
      link: linkTo('secrets'),
    })),
    ...volumes.map(({ id, job, slot, name, node }) => ({
      kind: 'Volume',
      name: id,
      words: `${job}/${slot}:${name}`,
      note: `${job}, instance ${slot}, on ${node}`,
      link: linkTo('volumes'),
    })),
    ...stopped.map(({ id, stoppedAt }) => ({
      kind: 'Stopped job',
      name: id,
      state: 'gone' as const,
      note: `stopped ${whenIs(stoppedAt)}`,
      link: linkTo('jobs', id),
    })),
  ]
}

function routesAndCertificates(routes: readonly ShownRoute[]): Thing[] {
  const valid = routes.filter(({ place }) => place !== undefined)
  return [
    ...valid.map((route) => ({
      kind: 'Route',
      name: nameOf(route),
      words: `route ingress ${route.service} ${route.name}`,
      state: stateOf(route),
      note: `to ${route.service}`,
      link: linkTo('routes', route.place),
    })),
    ...certificatesOf(valid, Date.now()).map(({ host, source, state, text }) => ({
      kind: 'Certificate',
      name: host,
      words: `certificates tls https ${source}`,
      state,
      note: text,
      link: linkTo('routes', host),
    })),
  ]
}

/** The job that is meant by `web`, and by the id of one of its instances, such as `web.2.e6cd8cf6`. */
export function jobMeantBy(text: string): string | undefined {
  const begins = (name: string): boolean => `${text.trim()}.`.startsWith(`${name}.`)
  // The id of an instance has `_` in place of `/` and `@`.
  const named = (jobs.value.value ?? []).filter(
    ({ id }) => begins(id) || begins(id.replace(/[/@]/g, '_')),
  )
  return named.sort((a, b) => b.id.length - a.id.length)[0]?.id
}

/** There can be ten thousand instances, so only those of one job are read. */
export async function readInstances(job: string): Promise<Thing[]> {
  const running = await list<Allocation>(`${pathOf('jobs', job, 'allocations')}?state=running`)
  return running.map(({ id, node }) => ({
    kind: 'Instance',
    name: id,
    words: node,
    note: `on ${node}`,
    link: linkTo('jobs', job, { instance: id }),
  }))
}

export function knownThings(): Thing[] {
  const ofJob = (job: BriefJob): Thing => {
    const { state, text } = conditionOfJob(job)
    return { kind: 'Job', name: job.id, state, note: text, link: linkTo('jobs', job.id) }
  }
  const ofNode = (node: Node): Thing => {
    const { state, text } = conditionOfNode(node)
    const words = `${node.address} ${Object.values(node.labels).join(' ')}`
    return {
      kind: 'Node',
      name: node.name,
      words,
      state,
      note: text,
      link: linkTo('nodes', node.name),
    }
  }
  return [...(jobs.value.value ?? []).map(ofJob), ...(nodes.value.value ?? []).map(ofNode)]
}

/** What one can do with a job or a node. Each of these can be undone, or harms nothing. */
export function actionsOn({ kind, name, link }: Thing): Thing[] {
  if (!may(kind === 'Node' ? 'operate everywhere' : 'submit')) return []
  const action = (verb: string, act?: () => Promise<unknown>): Thing => ({
    kind: 'Action',
    name: `${verb} ${name}`,
    link,
    ...(act && { act }),
  })
  const post =
    (path: string, body: unknown = {}) =>
    () =>
      ask(path, { method: 'POST', body })
  if (kind === 'Node') {
    const isDrained = nodes.value.value?.find((node) => node.name === name)?.draining
    const drain = post(pathOf('nodes', name, 'drain'), { draining: !isDrained })
    if (isDrained) return [action('Stop draining', drain)]
    return [{ ...action('Drain', drain), isGrave: true }]
  }
  const job = jobs.value.value?.find(({ id }) => id === name)
  if (kind !== 'Job' || job === undefined || name.includes('@')) return []
  const edit = { ...action('Edit'), link: linkTo('submit', name) }
  const tell = (verb: string, word: string) => action(word, post(pathOf('jobs', name, verb)))
  if (job.state === 'ready') return [{ ...action('Run'), link: linkTo('schedules', name) }, edit]
  if (job.schedule !== undefined) {
    const pause = job.state === 'paused' ? tell('resume', 'Resume') : tell('pause', 'Pause')
    return [edit, tell('dispatch', 'Run now:'), pause]
  }
  return job.type === 'batch' ? [edit] : [edit, { ...tell('restart', 'Restart'), isGrave: true }]
}
