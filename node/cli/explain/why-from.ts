/** Answers `why` from a snapshot. The simulator makes its agents again, in a process of its own, and asks one. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import type { SnapshotWhy } from '../../../protocol/contract/snapshot.ts'
import { toWhy, type Why } from '../../api/jobs.ts'
import { Ended } from '../../client/failure.ts'

const simulator = fileURLToPath(new URL('../../../sim/main.ts', import.meta.url))

/** `at` is the time of the snapshot. The simulator says by itself what is wrong with the file or the job. */
export async function whyFrom(
  file: string,
  job: string,
  slot: number | undefined,
): Promise<{ why: Why; at: number }> {
  const question = `--why=${job}${slot === undefined ? '' : `:${slot}`}`
  const words = ['--no-warnings', simulator, 'sim', `--from=${file}`, question]
  const child = spawn(process.execPath, words, { stdio: ['inherit', 'pipe', 'inherit'] })
  const [printed, [code]] = await Promise.all([text(child.stdout), once(child, 'close')])
  if (code !== 0) throw new Ended(1)
  const { why, names, at } = JSON.parse(printed) as SnapshotWhy
  return { why: toWhy(why, (member) => names[member] ?? member), at }
}
