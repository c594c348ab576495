/** The permission that a route requires of its caller. */
import type { AccessRole } from '../../protocol/records/access-token.ts'

/**
 * What has to be in the folders of the token:
 * - `name`: the job, secret or variable in the path.
 * - `allocation`, `volume`: the job of the one in the path. `inside` is an allocation that the caller enters.
 * - `spec`: the job in the body, with all that it names. `rollback`: the same for the version that comes back.
 * - `changes`: the variables in the body. `gift`: a volume, and the job that gets it. `engine-volume`: its name.
 * - `own`: nothing, because the route itself shows and takes only what is in them (api/auth/visible.ts).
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
  /** A Kubernetes binding for `/metrics` may stand in for the role. */
  readonly isOfMetrics?: boolean
}

export const allRights: Need = { role: 'admin', subject: 'cluster' }
