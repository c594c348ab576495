/** What must hold after each fault. */
import assert from 'node:assert/strict'
import type { LocalAgent } from '../../cluster/cluster.ts'
import { untilSucceeds } from '../../cluster/wait.ts'
import type { ServicesBed, Shown } from '../services/bed.ts'
import { ask, type Kind, kinds, type Lists, listAll, paths, patienceMs } from './api.ts'
import { manifest, type Sites } from './sites.ts'

/** How long the last events may take when all objects are as wanted. */
const lastEventsMs = 10_000
const lease = '/apis/coordination.k8s.io/v1/namespaces/shop/leases/operator'

export interface Replica {
  readonly pod: Shown
  readonly machine: number
  readonly startedAt: string
  readonly isLeader: boolean
  /** Its informer cache. */
  readonly lists: Lists
}

/** Compares two multisets of lines. */
function differences(where: string, found: string[], wanted: string[]): string[] {
  const extra = [...found]
  const missing: string[] = []
  for (const line of wanted) {
    if (extra.includes(line)) extra.splice(extra.indexOf(line), 1)
    else missing.push(`${where} lacks ${line}`)
  }
  return [...missing, ...extra.map((line) => `${where} has   ${line}`)]
}

function assertNone(problems: string[]): void {
  if (problems.length > 0) throw new Error(['', ...new Set(problems)].join('\n    '))
}

/** Compares these lines about each object. */
function cacheDifferences(
  lists: Lists,
  replicas: Replica[],
  linesOf: (object: Shown) => string[],
): string[] {
  const lines = (of: Lists): string[] =>
    kinds.flatMap((kind) => of[kind].items.flatMap(linesOf).map((line) => `${kind}/${line}`))
  return replicas.flatMap(({ pod, lists: cached }) =>
    differences(`the cache on ${pod.spec.nodeName}`, lines(cached), lines(lists)),
  )
}

function wantedState({ wanted }: Sites): string[] {
  return [...wanted].flatMap(([name, { uid, text, replicas }]) => [
    `sites/${name} ${uid} example.com/record ${text} en ${replicas}/${replicas} observed`,
    `configmaps/${name} ${uid} ${text}`,
    `configmaps/${name}-record`,
    `deployments/${name} ${uid} ${replicas}/${replicas}`,
    `services/${name} ${uid} ${name}`,
    ...Array<string>(replicas).fill(`pods/${name} Running`),
  ])
}

function describe(kind: Kind, { metadata, spec, status, data }: Shown): unknown[] {
  const { name, uid, finalizers, generation, ownerReferences, labels } = metadata
  const owner = ownerReferences?.[0]?.uid
  const ready = `${status?.readyReplicas ?? 0}/${spec?.replicas}`
  const observed = status?.observedGeneration === generation && 'observed'
  switch (kind) {
    case 'sites':
      return [name, uid, finalizers, spec.text, spec.language, ready, observed]
    case 'configmaps':
      return [name, owner, data?.text]
    case 'deployments':
      return [name, owner, ready]
    case 'services':
      return [name, owner, spec.selector.site]
    case 'pods':
      return [labels.site, status.phase]
  }
}

function state(lists: Lists): string[] {
  const line = (kind: Kind, object: Shown): string => {
    const words = [...describe(kind, object), object.metadata.deletionTimestamp && 'terminating']
    return `${kind}/${words.filter(Boolean).join(' ')}`
  }
  return kinds.flatMap((kind) =>
    lists[kind].items
      .filter(({ metadata }) => metadata.name.startsWith('site-'))
      .map((object) => line(kind, object)),
  )
}

async function readReplicas(bed: ServicesBed): Promise<Replica[]> {
  const pods = await bed.pods('app=operator')
  assert.equal(pods.length, 2, 'the operator must have two pods')
  const read = async (pod: Shown): Promise<Replica> => {
    const { podIP, containerStatuses } = pod.status
    assert.ok(containerStatuses?.[0].ready, `a replica is not ready: ${JSON.stringify(pod.status)}`)
    const machine = bed.cluster.agents.indexOf(bed.agentOf(pod))
    return { pod, machine, ...JSON.parse(await bed.curl(machine, `http://${podIP}:8080/cache`)) }
  }
  return await Promise.all(pods.map(read))
}

async function checkAgent(agent: LocalAgent, sites: Sites, replicas: Replica[]): Promise<string[]> {
  const lists = await listAll(agent)
  const { holderIdentity } = (await ask(agent, 'get', lease)).spec
  const leaders = replicas.filter(({ isLeader }) => isLeader).map(({ pod }) => pod.metadata.name)
  return [
    ...differences(agent.name, state(lists), wantedState(sites)),
    ...differences(`the Lease at ${agent.name}`, [holderIdentity.split('_')[0]], leaders),
    ...cacheDifferences(lists, replicas, ({ metadata }) => [`${metadata.name} ${metadata.uid}`]),
  ]
}

async function checkWebhook(agent: LocalAgent): Promise<void> {
  const path = `${paths.sites}/empty?fieldManager=trial&dryRun=All`
  await assert.rejects(ask(agent, 'apply', path, manifest('empty', '', 1)), /a site needs a text/)
}

/** Waits until the sites are as wanted at every agent and in both caches, one replica leads, and the webhook works. */
export function untilConverged(bed: ServicesBed, sites: Sites): Promise<Replica[]> {
  const { agents } = bed.cluster
  const check = async (): Promise<Replica[]> => {
    const replicas = await readReplicas(bed)
    assertNone(
      (await Promise.all(agents.map((agent) => checkAgent(agent, sites, replicas)))).flat(),
    )
    for (const { pod, lists } of replicas)
      assertNone(differences(`the cache on ${pod.spec.nodeName}`, state(lists), wantedState(sites)))
    await Promise.all(agents.map(checkWebhook))
    return replicas
  }
  return untilSucceeds(check, 'the operator converges', patienceMs)
}

/** One line for each value. Go's types add and drop empty values, and its cache has no `kind`. */
function contentOf(path: string, value: unknown): string[] {
  if (!value || /^[^.]+\.(kind|apiVersion)$/.test(path)) return []
  if (typeof value !== 'object') return [`${path} ${value}`]
  return Object.entries(value).flatMap(([key, inner]) => contentOf(`${path}.${key}`, inner))
}

/** Waits until both caches equal a new list at every agent, in content and versions. */
export function untilCachesEqual(bed: ServicesBed): Promise<void> {
  const check = async (): Promise<void> => {
    const replicas = await readReplicas(bed)
    for (const lists of await Promise.all(bed.cluster.agents.map(listAll)))
      assertNone(
        cacheDifferences(lists, replicas, (object) => contentOf(object.metadata.name, object)),
      )
  }
  return untilSucceeds(check, 'the caches equal a new list', lastEventsMs)
}

/** Waits until a leader has written the ConfigMaps of all sites, which it must do with one node down. */
export function untilReconciled(agent: LocalAgent, sites: Sites): Promise<void> {
  const check = async (): Promise<void> => {
    const found = state(await listAll(agent))
    const wanted = wantedState(sites).filter((line) => line.startsWith('configmaps/'))
    assertNone(
      wanted.filter((line) => !found.includes(line)).map((line) => `${agent.name} lacks ${line}`),
    )
  }
  return untilSucceeds(check, 'the operator works during the fault', patienceMs)
}
