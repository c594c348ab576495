/** Takes out of answers what is not in the folders of the caller. */
import { type ConflictSubject, isAboutNode } from '../../../protocol/contract/conflict.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Grant } from '../../../protocol/records/access-token.ts'
import { isWithin } from '../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { checkedViewOf, type ViewSource } from '../../cluster/checked-view.ts'
import { callerOf, covers, type Received } from './caller.ts'

/**
 * Returns the cluster as the sender of the request may see it. Everybody sees all nodes. With shards, a read of
 * allocations may throw `NotLoaded`. The server then loads them, and runs a GET route again.
 */
export function viewFor(backend: ViewSource, request: Received): ClusterView {
  const caller = callerOf(request)
  const view = checkedViewOf(backend, caller.folders)
  const { folders } = caller
  if (folders === null) return view
  // The quota of a folder further out holds for the caller's jobs, too.
  const holds = ({ folder }: { folder: string }) =>
    covers(caller, `${folder}/`) || folders.some((own) => isWithin(folder, own))
  const quotas = () => ({ ...view.quotas(), quotas: view.quotas().quotas.filter(holds) })
  const conflicts = () => view.conflicts().filter((each) => seesConflict(caller, each))
  return { ...within(view, (name) => covers(caller, name)), quotas, conflicts }
}

/** A node, a token, or a document that belongs to no job, is in no folder. */
function seesConflict(grant: Grant, { kind, name, job }: ConflictSubject): boolean {
  if (isAboutNode({ kind }) || kind === 'token' || (kind === 'document' && job === undefined))
    return grant.folders === null
  return covers(grant, kind === 'quota' ? `${name}/` : name)
}

function within(view: ClusterView, sees: (name: string) => boolean): ClusterView {
  const one =
    <T>(find: (name: string) => T) =>
    (name: string) =>
      sees(name) ? find(name) : undefined
  const named = <T extends { name: string }>(all: T[]) => all.filter(({ name }) => sees(name))
  const ofJobs = <T extends { job: string }>(all: T[]) => all.filter(({ job }) => sees(job))
  const serviceNames = (prefix?: string) => view.serviceNames(prefix).filter(sees)
  return {
    ...view,
    jobs: (isWanted = () => true) => view.jobs((id) => sees(id) && isWanted(id)),
    jobIds: (prefix) => view.jobIds(prefix).filter(sees),
    placedJobIds: (prefix) => view.placedJobIds(prefix).filter(sees),
    specs: one(view.specs),
    job: one(view.job),
    stoppedJobIds: () => view.stoppedJobIds().filter(sees),
    stoppedJob: one(view.stoppedJob),
    history: (id) => (sees(id) ? view.history(id) : []),
    allocations: (filter) => view.allocations(filter).filter(({ body }) => sees(body.job)),
    allocation: (id) => [view.allocation(id)].find((each) => each && sees(each.body.job)),
    secrets: () => named(view.secrets()),
    secret: one(view.secret),
    variables: () => named(view.variables()),
    variable: one(view.variable),
    serviceNames,
    services: (prefix) => serviceNames(prefix).map((name) => view.service(name)!),
    service: one(view.service),
    serviceDocument: one(view.serviceDocument),
    writtenServices: (job) => view.writtenServices(job).filter(sees),
    revision: view.revision,
    writtenPorts: (job) => (sees(job) ? view.writtenPorts(job) : []),
    volumes: (job) => ofJobs(view.volumes(job)),
    restores: () => ofJobs(view.restores()),
    slots: (job) => ofJobs(view.slots(job)),
    records: () => [],
    record: (key) => (kinds.node.isKindOf(key) ? view.record(key) : undefined),
    keys: () => [],
    documents: () => [],
    joinTokens: () => [],
  }
}

const aboutNodes = [
  'member-changed',
  'clock-changed',
  'node-condition',
  'node-address-changed',
  'mesh-changed',
  'storage-failed',
  'storage-recovered',
]

export function seesEvent(grant: Grant, event: { readonly [field: string]: unknown }): boolean {
  if (event.type === 'write-lost') return seesConflict(grant, event as unknown as ConflictSubject)
  const name = event.job ?? event.secret ?? event.variable
  if (typeof name === 'string') return covers(grant, name)
  return grant.folders === null || aboutNodes.includes(String(event.type))
}

/** `text` is in the format of Prometheus. The figures that name no job are about the node, and stay. */
export function visibleMetrics(grant: Grant, text: string): string {
  if (grant.folders === null) return text
  const isVisible = (line: string) => {
    const [, job] = /[{,]job_name="([^"]*)"/.exec(line) ?? []
    return job === undefined || covers(grant, job)
  }
  return text.split('\n').filter(isVisible).join('\n')
}

/** Whoever knows the digest of a file can have a task read it, and the copies of volumes are such files. */
export function visibleFiles<T extends { readonly jobs: readonly string[] }>(
  grant: Grant,
  all: T[],
): T[] {
  if (grant.folders === null) return all
  return all.flatMap((each) => {
    const jobs = each.jobs.filter((job) => covers(grant, job))
    return jobs.length === 0 ? [] : [{ ...each, jobs }]
  })
}
