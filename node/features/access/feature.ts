/** Access tokens, logins and the audit log. api/auth/ enforces the permissions. */
import { AuditLog } from '../../api/auth/audit-log.ts'
import { readLoginSettings } from '../../api/auth/login/rules.ts'
import { accessRoute } from '../../api/cluster/access.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { auditRoute } from './audit.ts'
import { loginRoutes } from './login.ts'
import { tokenRoutes } from './tokens.ts'

export interface AccessFeature extends Feature {
  readonly audit: AuditLog
}

/** Throws an AgentError if the file of `--oidc` is invalid. */
export function accessFeature(
  context: Context,
  oidcFile: string | undefined,
  requiresTls: boolean,
): AccessFeature {
  const { backend, directory, dataDir, logger } = context
  const audit = new AuditLog(dataDir, (err) =>
    logger.warn({ err }, 'the audit log cannot be written, so requests are not recorded'),
  )
  return {
    audit,
    close: () => audit.flushed(),
    routes: [
      accessRoute(backend, directory.keyring),
      ...tokenRoutes(backend),
      auditRoute(backend, audit),
      ...loginRoutes(
        backend,
        audit,
        requiresTls,
        oidcFile ? readLoginSettings(oidcFile) : undefined,
      ),
    ],
  }
}
