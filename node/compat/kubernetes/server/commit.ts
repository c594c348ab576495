/** Writes what a request has planned, and then brings the jobs that it concerns in line. */
import { minorityWarnings } from '../../../api/minority.ts'
import { Overtaken } from '../../shared/overtaken.ts'
import { refusedByCore } from '../objects/refusals.ts'
import { alignmentOf } from '../store/align.ts'
import { parseDocumentName } from '../store/documents.ts'
import { withIntent } from '../store/intents.ts'
import { jobsConcernedBy, surroundingPlurals } from '../store/relations.ts'
import type { Plan } from '../store/submit.ts'
import type { Call } from './call.ts'
import { quorumOf } from './consistency.ts'

/** Resolves with warnings about jobs that could not follow. Throws what the core has refused. */
export async function commit(
  call: Call,
  name: string,
  plan: Plan,
  isDryRun: boolean,
): Promise<string[]> {
  const { store, resource } = call
  const around = documentsAround(plan)
  const concerned = (): string[] => {
    const state = store.state()
    return around.flatMap((document) => jobsConcernedBy(state, document))
  }
  const before = concerned()
  const write = () => store.commit(plan, isDryRun, quorumOf(call))
  const problem = await (isDryRun ? write() : withIntent(call.backend, plan, write))
  if (problem?.code === 'version-mismatch') throw new Overtaken()
  if (problem !== undefined) throw refusedByCore(resource, name, problem)
  const doubts = isDryRun
    ? []
    : [...minorityWarnings(call.backend.view()), ...roomWarnings(call, plan)]
  if (isDryRun || around.length === 0) return doubts
  const reading = store.reading()
  const jobs = [...new Set([...before, ...concerned()])].sort()
  const corrections = await reading.flatMap(jobs, (id, state) =>
    [alignmentOf(state, id) ?? []].flat(),
  )
  const problems = await Promise.all(await reading.map(corrections, (each) => store.commit(each)))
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

/** Returns the documents of the plan that other jobs have to follow. A job that takes a volume takes it from others. */
function documentsAround({ documents = [], gifts = [] }: Plan): string[] {
  const names = documents.map(({ name }) => name)
  const isAround = (name: string) =>
    surroundingPlurals.includes(parseDocumentName(name)?.plural ?? '')
  return [...names.filter(isAround), ...gifts.flatMap(({ job, volume }) => [job, volume.job])]
}

function roomWarnings({ store }: Call, plan: Plan): string[] {
  const { documents } = store.state()
  const written = (plan.documents ?? []).flatMap(({ name }) => documents.get(name) ?? [])
  return written.flatMap(({ bytes }) => documents.large.warningsFor(bytes))
}
