/** Asks the agent that has written a snapshot why the slots of a job are where they are. No time passes before. */
import type { Snapshot, SnapshotWhy } from '../../protocol/contract/snapshot.ts'
import { FileProblem } from '../base/file-problem.ts'
import { restoreCluster } from './restore.ts'

/** `question` is `JOB` or `JOB:SLOT`. */
export function whyIn(snapshot: Snapshot, file: string, question: string): SnapshotWhy {
  const [, job = '', slot] = /^(.*?)(?::(\d{1,9}))?$/s.exec(question)!
  const up = restoreCluster(snapshot, { file, seed: 1 }).up()
  const view = (up.find(({ id }) => id === snapshot.self) ?? up[0]!).core.view()
  const why = view.why(job, slot === undefined ? undefined : Number(slot))
  if (why === undefined) throw new FileProblem(file, `has no job ${job}`)
  const names = Object.fromEntries(view.nodes().map(({ id, body }) => [id, body?.name ?? id]))
  return { at: snapshot.at, why, names }
}
