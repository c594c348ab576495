/**
 * The cluster at one moment, as one caller may see it. The job is the truth, and its document adds the words in which
 * it was asked for. A site must not be used after an `await`, because the view goes on.
 */

import { millisOf } from '../../../../protocol/base/id.ts'
import type { JobView } from '../../../../protocol/contract/view.ts'
import { hasOnlyRuns, type JobSpec } from '../../../../protocol/records/job/job.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { NodeBody } from '../../../../protocol/records/node.ts'
import { callerOf, requireCovered } from '../../../api/auth/caller.ts'
import { noteSubjects } from '../../../api/auth/gate.ts'
import { checkedView } from '../../../cluster/checked-view.ts'
import { CallerView } from '../../shared/caller-view.ts'
import { Reading } from '../../shared/reading.ts'
import type { Call } from '../http/call.ts'
import { definitionOf } from '../translate/change.ts'
import { type Dialect, type Kind, markLabel } from '../translate/dialect.ts'
import { type Content, type Stored, storedAs, timeOf } from './documents.ts'

/** A job in one of the dialects. */
export interface Entry<T> {
  readonly id: string
  readonly dialect: Dialect<T>
  readonly job: JobView
  /** The newest version, with the count that the job has now. */
  readonly spec: JobSpec
  readonly stored: Stored<Content<T>> | undefined
  readonly definition: T
  /** When somebody last changed the job or its document. Marathon names a version by its time. */
  readonly changedAt: number
}

export function isOfKind(kind: Kind, spec: JobSpec): boolean {
  if (kind === 'metronome' || kind === 'chronos') return hasOnlyRuns(spec) && spec.run === undefined
  if (spec.reservation !== undefined) return false
  return spec.type === 'service' && (spec.labels[markLabel] === 'pod') === (kind === 'pod')
}

export class Site extends CallerView {
  #byHost: Map<string, NodeBody[]> | undefined

  /** Throws a problem if the id is in another folder, whether there is such a job or not. */
  entry<T extends object>(dialect: Dialect<T>, id: string): Entry<T> | undefined {
    requireCovered(this.caller, id)
    const spec = this.view.specs(id)?.spec
    return spec && isOfKind(dialect.kind, spec)
      ? this.#entryOf(dialect, this.view.job(id)!)
      : undefined
  }

  /** Returns the entries among these jobs that the caller may see. */
  entries<T extends object>(dialect: Dialect<T>, ids: readonly string[]): Entry<T>[] {
    return ids.flatMap((id) => (this.sees(id) && this.entry(dialect, id)) || [])
  }

  /** The root group is the empty text. */
  idsInGroup(group: string): readonly string[] {
    return this.view.jobIds(group === '' ? '' : `${group}/`)
  }

  /** Returns the text as it is, unless it is the address of exactly one node. */
  nameOfHost(host: string): string {
    this.#byHost ??= Map.groupBy(
      this.view.nodeBriefs().flatMap(({ body }) => body ?? []),
      (body) => body.host,
    )
    const [first, second] = this.#byHost.get(host) ?? []
    return first && !second ? first.name : host
  }

  bornAt(id: string): number {
    return millisOf(kinds.spec.read(this.view.record(kinds.spec.key(id))?.body ?? null)?.born ?? 0)
  }

  /** When the spec and when the count of a job was last written, or 0. */
  timesOf(id: string): { specAt: number; countAt: number } {
    const at = (key: string) => millisOf(this.view.record(key)?.stamp ?? 0)
    return { specAt: at(kinds.spec.key(id)), countAt: at(kinds.count.key(id)) }
  }

  #entryOf<T extends object>(dialect: Dialect<T>, job: JobView): Entry<T> {
    const { id, count } = job
    const spec = job.spec.type === 'service' ? { ...job.spec, count } : job.spec
    const found = storedAs<Content<T>>(this.view, dialect.kind, id)
    // A document outlives its job. A restored job has the label, and another one of the same name is younger.
    const isOwn =
      spec.labels[markLabel] === dialect.kind || millisOf(found?.stamp ?? 0) >= this.bornAt(id)
    const stored = isOwn ? found : undefined
    const changedAt = Math.max(...Object.values(this.timesOf(id)), stored ? timeOf(stored) : 0)
    let definition: T | undefined
    return {
      ...{ id, dialect, job, spec, stored, changedAt },
      get definition() {
        definition ??= definitionOf(dialect, spec, stored?.content)
        return definition
      },
    }
  }
}

/** `about` are the jobs that the request names. The audit log gets them, also if the caller is refused. */
export function siteOf({ backend, request, progress }: Call, ...about: string[]): Site {
  const caller = callerOf(request)
  if (about.length > 0) noteSubjects(request, about.slice(0, subjectsMax))
  for (const id of about) requireCovered(caller, id)
  return new Site(progress.hasWritten ? backend.view() : checkedView(backend), caller)
}

/** Reads the entries of a group in slices, and resolves with all that `show` returns. */
export function readEntries<T extends object, Shown>(
  call: Call,
  dialect: Dialect<T>,
  show: (site: Site, entry: Entry<T>) => readonly Shown[],
  group = '',
): Promise<Shown[]> {
  return new Reading(() => siteOf(call)).flatMap(siteOf(call).idsInGroup(group), (id, site) =>
    site.entries(dialect, [id]).flatMap((entry) => show(site, entry)),
  )
}

/** An entry of the audit log stays below 32 × 128 B. */
const subjectsMax = 32
