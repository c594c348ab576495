/** An operator removes a framework with all of its tasks, as when its scheduler will never come back. */
import { fingerprint } from '../../../../protocol/base/hash.ts'
import { commandOf } from '../../../../protocol/frameworks/changes.ts'
import { rewriting } from '../../../../protocol/frameworks/keeper.ts'
import { frameworkOf } from '../../../../protocol/frameworks/records.ts'
import { callerOf, requireRole } from '../../../api/auth/caller.ts'
import { noteSubjects } from '../../../api/auth/gate.ts'
import { Refusal } from '../../shared/refusal.ts'
import { type Call, siteOf } from './call.ts'

/** A framework in another folder is refused like one that is not there. */
export async function tearDown(call: Call, id: string): Promise<void> {
  requireRole(callerOf(call.request), 'submit')
  const site = siteOf(call)
  const framework = frameworkOf(site.view, fingerprint(id))
  if (!framework || framework.removedAt !== undefined || !site.sees(`${framework.folder}/`))
    throw new Refusal(400, 'No framework found with specified ID')
  noteSubjects(call.request, ['TEARDOWN', `${framework.folder}/`])
  const answer = await call.backend.request(
    commandOf([rewriting(framework, { removedAt: site.now })]),
  )
  if (!answer.ok) throw new Refusal(503, answer.problem.detail)
}
