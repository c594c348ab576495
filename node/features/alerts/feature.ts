/** Lists the cluster's problems, and sends alerts about them. Most of its code is loaded at the first use. */
import { raise } from '../../../protocol/records/condition.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { BackupFeature } from '../backup/feature.ts'
import type { DeletionGate } from '../deletions/gate.ts'
import type { Expiry } from '../ingress/overview.ts'
import type { LoadRouteSource } from '../ingress/table/read.ts'
import { conditions } from './conditions.ts'
import type { Notifier, Send } from './notifier.ts'
import type { Problems } from './problems.ts'
import { openPrefix, receiversOf } from './receivers.ts'
import { alertRoutes } from './routes.ts'

export const resyncMs = 5000
/** To read the certificates visits all routes. */
const certificatesMs = 30_000

export function alertsFeature(
  context: Context,
  backup: BackupFeature,
  gate: DeletionGate,
  loadRouteSource: LoadRouteSource,
): Feature {
  const { backend, view, directory } = context
  const { timers } = context.controllers
  const receivers = receiversOf(backend)
  let problems: Problems | undefined
  let notifier: Notifier | undefined
  let certificates = { at: -Infinity, expiring: [] as readonly Expiry[] }
  const has = (prefix: string): boolean => view().keys(prefix).length > 0
  const expiring = async (): Promise<readonly Expiry[]> => {
    if (!has(kinds.secret.prefix) && !has(kinds.document.key('k8s:secrets:'))) return []
    if (timers.now() < certificates.at + certificatesMs) return certificates.expiring
    const { Overview } = await import('../ingress/overview.ts')
    const overview = new Overview(backend, undefined, await loadRouteSource(backend))
    await overview.prepare()
    certificates = { at: timers.now(), expiring: overview.expiring() }
    return certificates.expiring
  }
  const loadProblems = async (): Promise<Problems> => {
    const { Problems } = await import('./problems.ts')
    const moreFacts = async () => ({ backups: backup.shown(), expiring: await expiring() })
    problems ??= new Problems({ view, moreFacts })
    return problems
  }
  const send: Send = async (...message) =>
    (await import('./send.ts')).senderFor(directory.keyring.cluster)(...message)
  const controller = new Controller({
    name: 'alerts',
    startDelayMs: resyncMs,
    resyncMs,
    isNeeded: () => receivers.exists() || has(kinds.document.key(openPrefix)),
    async reconcile(_, signal) {
      const { Notifier } = await import('./notifier.ts')
      notifier ??= new Notifier({
        backend,
        timers,
        gate,
        receivers,
        send,
        problems: await loadProblems(),
      })
      await notifier.reconcile(signal)
    },
  })
  return {
    routes: alertRoutes(receivers, async () => (await loadProblems()).list(), send),
    controllers: [controller],
    conditions() {
      const [[name, failure] = []] = notifier && receivers.exists() ? notifier.failures : []
      return name ? [raise(conditions.failing, `alerts cannot be sent to ${name}: ${failure}`)] : []
    },
  }
}
