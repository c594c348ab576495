/** Writes what a request has planned, and then brings the jobs of its namespace in line. */
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import { minorityWarnings } from '../../../api/minority.ts'
import { Overtaken } from '../../shared/overtaken.ts'
import { refusedByCore } from '../objects/refusals.ts'
import { alignments } from '../store/align.ts'
import { parseDocumentName } from '../store/documents.ts'
import { withIntent } from '../store/intents.ts'
import type { Plan } from '../store/submit.ts'
import { surroundingPlurals } from '../store/workloads.ts'
import type { Call } from './call.ts'
import { quorumOf } from './consistency.ts'

/** Resolves with warnings about jobs that could not follow. Throws what the core has refused. */
export async function commit(
  call: Call,
  name: string,
  plan: Plan,
  isDryRun: boolean,
): Promise<string[]> {
  const { store, resource, namespace } = call
  const write = () => store.commit(plan, isDryRun, quorumOf(call))
  const problem = await (isDryRun ? write() : withIntent(call.backend, plan, write))
  if (problem?.code === 'version-mismatch') throw new Overtaken()
  if (problem !== undefined) throw refusedByCore(resource, name, problem)
  const isAround = (each: DocumentChange) =>
    surroundingPlurals.includes(parseDocumentName(each.name)?.plural ?? '')
  const doubts = isDryRun ? [] : minorityWarnings(call.backend.view())
  if (isDryRun || !(plan.gifts?.length || plan.documents?.some(isAround))) return doubts
  const corrections = alignments(store.state(), namespace!)
  const problems = await Promise.all(corrections.map((each) => store.commit(each)))
  // What has lost against another write is tried again by the chores.
  const refused = problems.filter((each) => each?.code === 'invalid')
  return [
    ...doubts,
    ...corrections.flatMap(({ warnings = [] }) => warnings),
    ...refused.map(
      (each) => `a job stays as it is, because ${refusedByCore(resource, name, each!).message}`,
    ),
  ]
}
