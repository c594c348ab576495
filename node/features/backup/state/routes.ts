/** One request reads all items of a backup, and each item is restored by a request of its own. */

import { limits } from '../../../../protocol/base/limits.ts'
import { boolean, list, literal, object, optional } from '../../../../protocol/base/schema.ts'
import type { Backend } from '../../../api/backend.ts'
import { anyText, whole } from '../../../api/shapes.ts'
import { checkBody } from '../../../http/body.ts'
import { name } from '../../../http/parameter.ts'
import { problemAnswers } from '../../../http/problem.ts'
import { objectShape, type Route, route } from '../../../http/route.ts'
import { signalOf } from '../../../http/stream.ts'
import { catchUp, peersOf } from '../../deletions/catch-up.ts'
import { versionsOf, versionsPath, versionsSchema } from '../../deletions/versions.ts'
import type { ServiceRange } from '../../ranges/service-range.ts'
import { type Item, itemSchema, itemsOf, restorableSchema } from './items.ts'
import { restore } from './restore.ts'

/** The number is raised when an older release would misread the file. */
const format = 'starling-backup/1'
/** A client waits for the answer. */
const catchUpMs = 4000

export interface Backup {
  readonly format: typeof format
  /** The backup was made at this time, in Unix milliseconds. */
  readonly at: number
  readonly items: readonly Item[]
  /** Set if the agent could not confirm that its state is current. */
  readonly warning?: string
}

const backupSchema = object({
  format: literal(format),
  at: whole,
  items: list(itemSchema, limits.listedRecords),
  warning: optional(anyText),
})

export function backupRoutes(backend: Backend, services: ServiceRange): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/backup',
      need: { role: 'admin', subject: 'cluster' },
      isAudited: true,
      summary: 'Export all jobs, variables, secrets and manifests. Secret values stay encrypted',
      answers: { 200: { shape: { name: 'Backup', schema: backupSchema } } },
      async handle({ reply }): Promise<Backup> {
        const warning = await catchUp(peersOf(backend, signalOf(reply), catchUpMs))
        const view = backend.view()
        return { format, at: view.time(), items: itemsOf(view), ...(warning && { warning }) }
      },
    }),
    route({
      method: 'GET',
      path: versionsPath,
      need: { role: 'admin', subject: 'cluster' },
      summary:
        'Internal: list the versions of records, so that another agent can catch up for a backup',
      query: { hashes: name('The hashes of the groups of records that the caller has.') },
      answers: { 200: { shape: { name: 'RecordVersions', schema: versionsSchema } } },
      handle: ({ query }) => versionsOf(backend.view(), query.hashes ?? ''),
    }),
    route({
      method: 'POST',
      path: '/v1/restore',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Restore one item of a backup, unless its name exists',
      body: { name: 'BackupItem', schema: restorableSchema },
      answers: {
        200: { shape: objectShape('Restored', { restored: boolean() }) },
        ...problemAnswers(400, 409, 413, 415, 422, 503, 507),
      },
      handle: async ({ body }) => ({
        restored: await restore(checkBody('item', restorableSchema, body), backend, services),
      }),
    }),
  ]
}
