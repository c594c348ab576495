/** Checks what a request has planned against the rights of its caller, and writes it. */

import type { Command, Problem } from '../../../../protocol/contract/request.ts'
import { cycleOf } from '../../../../protocol/placement/job/dependencies.ts'
import { callerOf, requireCovered } from '../../../api/auth/caller.ts'
import { needsAdmission } from '../../../api/auth/gate.ts'
import { requireJobAllowed } from '../../../api/auth/job-reach.ts'
import { minorityWarnings } from '../../../api/minority.ts'
import { fromCore } from '../../../http/problem.ts'
import { commandOf, foresee, writeInOrder } from '../../shared/commit.ts'
import { Overtaken } from '../../shared/overtaken.ts'
import { warn } from '../../shared/warning-headers.ts'
import type { Call } from '../http/call.ts'
import { invalid, invalidField } from '../http/refusal.ts'
import { type Change, noteOfIssue } from './plan.ts'

/** One write has at most 256 records, and the deletion of a job takes up to 8. */
const changesTogether = 24
/** One write has at most 512 KiB, and a job and its document take up to 64 KiB each. */
const bytesTogether = 320 * 1024

/** Nothing is written unless the core would take all of it now. Many changes are written in several batches. */
export async function commit(call: Call, changes: readonly Change[], isDryRun = false) {
  await authorize(call, changes)
  const view = call.backend.view()
  const submitted = new Map(changes.flatMap(({ id, job }) => (job ? [[id, job] as const] : [])))
  for (const job of submitted.values()) {
    const cycle = cycleOf(job, (id) => submitted.get(id) ?? view.job(id)?.spec)
    if (cycle) throw invalidField('dependencies', `These form a cycle: ${cycle}.`)
  }
  // All writes share one lock, because one request may be about many folders.
  const commands = batchesOf(changes).map((each) => ({ ...commandOf(each), lock: 'dcos' }))
  const foreseen = foresee(view, commands)
  if (foreseen !== undefined) throw refusalOf(foreseen, true)
  warn(
    call,
    changes.flatMap(({ warnings = [] }) => warnings),
  )
  if (isDryRun) return
  warn(
    call,
    minorityWarnings(view).map((text) => ({ path: '', text })),
  )
  const refused = await writeInOrder(call.backend, commands, call.request.headers)
  if (refused !== undefined) throw refusalOf(refused.problem, refused.isFirst)
  call.progress.hasWritten = true
}

async function authorize(call: Call, changes: readonly Change[]): Promise<void> {
  const caller = callerOf(call.request)
  for (const { id, kind, job } of changes) {
    requireCovered(caller, kind === 'group' ? `${id}/` : id)
    if (job === undefined) continue
    requireJobAllowed(caller, job)
    if (needsAdmission(job)) await call.admitJob(caller, job)
  }
}

function batchesOf(changes: readonly Change[]): Change[][] {
  const batches: Change[][] = []
  let bytes = 0
  for (const change of changes) {
    const own = JSON.stringify([change.documents, change.steps]).length
    const isFull = bytes + own > bytesTogether || batches.at(-1)?.length === changesTogether
    if (batches.length === 0 || isFull) batches.push([])
    bytes = (isFull ? 0 : bytes) + own
    batches.at(-1)!.push(change)
  }
  return batches
}

/** Resolves with the id of what the command has made. Throws what the core has refused. */
export async function request(call: Call, command: Command): Promise<string> {
  const reply = await call.backend.request(command, call.request.headers)
  if (!reply.ok) throw refusalOf(reply.problem, false)
  call.progress.hasWritten = true
  return reply.id
}

/** `isFirst` says that nothing of the request is written yet, so it can begin again. */
function refusalOf(problem: Problem, isFirst: boolean): Error {
  if (isFirst && problem.code === 'version-mismatch') return new Overtaken()
  if (problem.code !== 'invalid') return fromCore(problem)
  return invalid(problem.issues?.map(noteOfIssue) ?? [{ path: '', text: problem.detail }])
}
