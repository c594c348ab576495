/**
 * What each route needs of its caller. A route that is not here is refused to all but admins of the whole cluster, and
 * fails a test. Routes that need no token say so where they are declared.
 */
import type { AccessRole } from '../../../protocol/records/access-token.ts'

/**
 * What has to be in the folders of the token:
 * - `name`: the job, secret or variable in the path.
 * - `allocation`, `volume`: the job of the one in the path. `inside` is an allocation that the caller enters.
 * - `spec`: the job in the body, with all that it names. `rollback`: the same for the version that comes back.
 * - `changes`: the variables in the body. `gift`: a volume, and the job that gets it. `engine-volume`: its name.
 * - `own`: nothing, because the route itself shows and takes only what is in them (visible.ts).
 * - `shared`: nothing, because the answer belongs to no folder.
 * - `cluster`: everything, so a token with folders is refused.
 */
export type Subject =
  | 'name'
  | 'allocation'
  | 'inside'
  | 'volume'
  | 'spec'
  | 'rollback'
  | 'changes'
  | 'gift'
  | 'engine-volume'
  | 'own'
  | 'shared'
  | 'cluster'

export interface Need {
  readonly role: AccessRole
  readonly subject: Subject
}

const table: { readonly [role in AccessRole]: { readonly [subject in Subject]?: string[] } } = {
  none: { shared: ['GET /v1/cluster/access', 'GET /v1/whoami'] },
  read: {
    shared: [
      'GET /openapi.json',
      'GET /v1/cluster',
      'GET /v1/cluster/agents',
      'GET /v1/nodes',
      'GET /v1/nodes/:id',
      'GET /v1/nodes/:id/usage',
      'GET /v1/nodes/:id/watchers',
      'GET /v1/nodes/http_sd',
      'GET /v1/packages',
      'GET /v1/settings',
    ],
    own: [
      'GET /metrics',
      'GET /v1/advice',
      'GET /v1/allocations',
      'GET /v1/artifacts',
      'GET /v1/deployments',
      'GET /v1/events',
      'GET /v1/failures',
      'GET /v1/jobs',
      'GET /v1/nodes/:id/metrics',
      'GET /v1/quotas',
      'GET /v1/routes',
      'GET /v1/secrets',
      'GET /v1/services',
      'GET /v1/services/:name',
      'GET /v1/services/http_sd',
      'GET /v1/stopped-jobs',
      'GET /v1/usage',
      'GET /v1/variables',
      'GET /v1/volumes',
      'POST /v1/packages/:name/plan',
    ],
    name: [
      'GET /v1/jobs/:id',
      'GET /v1/jobs/:id/allocations',
      'GET /v1/jobs/:id/autoscale',
      'GET /v1/jobs/:id/deployments',
      'GET /v1/jobs/:id/file',
      'GET /v1/jobs/:id/history',
      'GET /v1/jobs/:id/logs',
      'GET /v1/jobs/:id/runs',
      'GET /v1/jobs/:id/why',
      'GET /v1/secrets/:name',
      'GET /v1/stopped-jobs/:id',
      'GET /v1/variables/:name',
    ],
    allocation: [
      'GET /v1/allocations/:id',
      'GET /v1/allocations/:id/logs',
      'GET /v1/allocations/:id/stats',
    ],
    spec: ['POST /v1/plan', 'POST /v1/jobs/:id/plan'],
    cluster: [
      'POST /v1/what-if',
      'GET /v1/routes/config',
      'GET /v1/rebalance',
      'POST /v1/rebalance/plan',
      'GET /v1/pools',
      'POST /v1/pools/plan',
    ],
  },
  submit: {
    // A job can have any node get any of these files and images as well.
    shared: ['PUT /v1/artifacts/:sha256', 'POST /v1/needed-files', 'POST /v1/nodes/:id/images'],
    spec: ['POST /v1/jobs', 'PUT /v1/jobs/:id'],
    name: [
      'DELETE /v1/jobs/:id',
      'POST /v1/jobs/:id/apply-advice',
      'POST /v1/jobs/:id/cancel',
      'POST /v1/jobs/:id/dispatch',
      'POST /v1/jobs/:id/pause',
      'POST /v1/jobs/:id/promote',
      'POST /v1/jobs/:id/restart',
      'POST /v1/jobs/:id/resume',
      'POST /v1/jobs/:id/scale',
      'PUT /v1/secrets/:name',
      'DELETE /v1/secrets/:name',
    ],
    rollback: ['POST /v1/jobs/:id/rollback'],
    changes: ['POST /v1/variables'],
    allocation: ['POST /v1/allocations/:id/stop'],
    volume: ['DELETE /v1/volumes/:id'],
    gift: ['POST /v1/volumes/:id/give'],
    'engine-volume': ['DELETE /v1/nodes/:id/engine-volumes/:name'],
  },
  operate: {
    inside: [
      'GET /v1/allocations/:id/exec',
      'GET /v1/allocations/:id/forward',
      'GET /v1/allocations/:id/files',
      'PUT /v1/allocations/:id/files',
    ],
    volume: [
      'GET /v1/volumes/:id/archive',
      'PUT /v1/volumes/:id/archive',
      'POST /v1/volumes/:id/move',
      'POST /v1/volumes/:id/recover',
    ],
    cluster: [
      'POST /v1/nodes/:id/cordon',
      'POST /v1/nodes/:id/drain',
      'POST /v1/nodes/:id/labels',
      'POST /v1/rebalance',
      'DELETE /v1/rebalance',
      'PUT /v1/rebalance/automatic',
      'DELETE /v1/rebalance/automatic',
      'POST /v1/artifacts/:sha256/fetch',
      'DELETE /v1/artifacts/:sha256',
    ],
  },
  admin: {
    own: ['GET /v1/tokens', 'POST /v1/tokens', 'DELETE /v1/tokens/:id'],
    cluster: [
      'GET /v1/audit',
      'GET /v1/backup',
      'GET /v1/doctor',
      'GET /v1/doctor/checkup',
      'GET /v1/image-digest',
      'POST /v1/restore',
      'GET /v1/snapshot',
      'GET /v1/join-tokens',
      'POST /v1/join-tokens',
      'DELETE /v1/join-tokens/:id',
      'POST /v1/nodes/:id/forget',
      'GET /v1/certificates',
      'GET /v1/keyring',
      'POST /v1/keyring/rotate',
      'PUT /v1/keyring/lock',
      'PUT /v1/preemption',
      'PUT /v1/quotas/:name',
      'DELETE /v1/quotas/:name',
      'PUT /v1/volume-copies/:id',
      'POST /v1/webhooks/:name/events',
    ],
  },
}

/** The keys are a method and a path, as in `GET /v1/jobs/:id`. */
export const needs: ReadonlyMap<string, Need> = new Map(
  Object.entries(table).flatMap(([role, bySubject]) =>
    Object.entries(bySubject).flatMap(([subject, routes]) =>
      routes.map((route) => [route, { role, subject } as Need] as const),
    ),
  ),
)

export const allRights: Need = { role: 'admin', subject: 'cluster' }

/** Returns undefined if nobody has said what the route needs. */
export function needOf(method: string, path: string): Need | undefined {
  if (/^\/v1\/upgrades?(\/|$)/.test(path)) return allRights
  return needs.get(`${method} ${path}`)
}

/** The audit log also has the reads that hand out data: shells, files, volumes, and the whole state. */
export function isAudited(method: string, path: string, { role }: Need): boolean {
  if (role === 'none' || role === 'read') return false
  return method !== 'GET' || role === 'operate' || /^\/v1\/(backup|snapshot)$/.test(path)
}
