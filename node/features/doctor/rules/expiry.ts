/** These rules find what goes wrong as time passes. */
import { compactDuration } from '../../../client/units.ts'
import type { Facts, Finding } from './facts.ts'
import { type Rule, warning } from './rule.ts'

export const expiryRules: readonly Rule[] = [staleBackup, expiringCertificates]

function staleBackup({ backups, now = 0 }: Facts): Finding[] {
  if (backups?.staleAt === undefined || now < backups.staleAt) return []
  const { completeAt } = backups
  const say =
    completeAt === undefined
      ? 'No backup has completed.'
      : `The newest complete backup is ${compactDuration(now - completeAt)} old.`
  return [warning('backup-stale', say, '`starling backups` shows why.')]
}

function expiringCertificates({ expiring = [], now = 0 }: Facts): Finding[] {
  return expiring.map(({ host, expiresAt }) => {
    const when = expiresAt > now ? `expires in ${compactDuration(expiresAt - now)}` : 'has expired'
    const todo = 'Replace its secret. For ACME, `starling routes` shows why it was not renewed.'
    return { ...warning('certificate-expiring', `The certificate of ${host} ${when}.`, todo), host }
  })
}
