/**
 * The backups in a bucket. Each is a folder `ID/` with its blobs, and an index `ID.complete` or `ID.partial`, which is
 * written last and deleted first. The names alone tell what to keep, because agents cannot decrypt a backup.
 * An object `ID.manual` marks a backup that somebody has started.
 */
import { randomBytes } from 'node:crypto'
import { boolean, type Infer, literal, object } from '../../../../protocol/base/schema.ts'
import { anyText, whole } from '../../../api/shapes.ts'
import type { WritableBucket } from './bucket.ts'

/** A backup is given up after this time. */
export const backupMaxMs = 24 * 3600_000

export const listedSchema = object({
  id: anyText,
  at: whole,
  /** It identifies the cluster, so that no cluster deletes the backups of another. */
  series: anyText,
  state: literal('complete', 'partial', 'unfinished'),
  isManual: boolean(),
})

export type Listed = Infer<typeof listedSchema>

const namePattern =
  /^((\d{8}T\d{9}Z)-([0-9a-f]{8})-[0-9a-f]{4})(?:\/|\.manual|\.(complete|partial))$/

/** The random end tells apart the backups that two sides of a network partition begin at once. */
export function newBackupId(at: number, series: string): string {
  const time = new Date(at).toISOString().replace(/[-:.]/g, '')
  return `${time}-${series}-${randomBytes(2).toString('hex')}`
}

export function indexKey({ id, state }: Pick<Listed, 'id' | 'state'>): string {
  return `${id}.${state}`
}

export function manualKey(id: string): string {
  return `${id}.manual`
}

/** Returns the newest first, and ignores other objects. */
export function backupsIn(names: readonly string[]): Listed[] {
  const byId = new Map<string, Listed>()
  const all = new Set(names)
  for (const name of all) {
    const [, id, time = '', series = '', state = 'unfinished'] = namePattern.exec(name) ?? []
    const at = Date.parse(time.replace(/^(....)(..)(..T..)(..)(..)/, '$1-$2-$3:$4:$5.'))
    if (id === undefined || Number.isNaN(at) || (state === 'unfinished' && byId.has(id))) continue
    byId.set(id, {
      id,
      at,
      series,
      state: state as Listed['state'],
      isManual: all.has(manualKey(id)),
    })
  }
  return [...byId.values()].sort((a, b) => b.at - a.at)
}

/**
 * Only a complete backup deletes others. Manual and scheduled backups are counted separately. Those with a later time
 * than `latest`, by a wrong clock, stay.
 */
export function expired(all: readonly Listed[], latest: Listed, keep: number): Listed[] {
  if (latest.state !== 'complete') return []
  const own = all.filter(({ series, at }) => series === latest.series && at <= latest.at)
  const inState = (wanted: Listed['state']): Listed[] =>
    own.filter(({ state, isManual }) => state === wanted && isManual === latest.isManual)
  const oldestKeptAt = inState('complete')[keep - 1]?.at ?? 0
  return [
    ...inState('complete').slice(keep),
    ...inState('partial').filter(({ at }, i) => i >= keep || at < oldestKeptAt),
    ...own.filter(({ state, at }) => state === 'unfinished' && at < latest.at - backupMaxMs),
  ].filter(({ id }) => id !== latest.id)
}

export async function deleteBackup(bucket: WritableBucket, backup: Listed): Promise<void> {
  if (backup.state !== 'unfinished') await bucket.delete(indexKey(backup))
  for (const name of await bucket.list(`${backup.id}/`))
    if (/^\w[\w.-]*$/.test(name)) await bucket.delete(`${backup.id}/${name}`)
  if (backup.isManual) await bucket.delete(manualKey(backup.id))
}
