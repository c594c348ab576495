/**
 * Runs the simulator as a process of its own, so that a prediction can neither delay the agent nor take its memory. The
 * process ends when nobody waits for it any more, and also if the agent is killed: then it cannot write its progress.
 */
import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { type FileHandle, open, unlink, writeFile } from 'node:fs/promises'
import { constants, setPriority } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { fileURLToPath } from 'node:url'
import type { WhatIf } from '../../../protocol/contract/what-if.ts'
import { attempt } from '../../base/attempt.ts'
import { whatIfLimits as limits } from '../../base/limits.ts'
import { spawn } from '../../base/spawn.ts'
import { RequestProblem } from '../../http/problem.ts'
import { withoutOurFiles } from '../../tasks/runtime/clean-start.ts'
import { whyThereIsNone } from './failure.ts'

export interface Question {
  /** The directory for files that are there only for a moment. */
  readonly directory: string
  readonly snapshot: AsyncIterable<string>
  readonly whatIf: WhatIf
  readonly signal: AbortSignal
}

/** Lines about the progress of the simulator, and a last one with the result. Throws a problem if it fails. */
export async function* predicted({
  directory,
  snapshot,
  whatIf,
  signal,
}: Question): AsyncGenerator<Uint8Array> {
  const files: FileHandle[] = []
  const timeout = AbortSignal.timeout(limits.timeMs)
  let child: ChildProcess
  try {
    files.push(await privateFile(directory, snapshot))
    files.push(await privateFile(directory, [JSON.stringify(whatIf)]))
    child = startSimulator(files, AbortSignal.any([signal, timeout]))
  } finally {
    await Promise.all(files.map((file) => file.close()))
  }
  const ended = once(child, 'close').catch(() => [])
  const complaint = text(child.stderr!)
  try {
    yield* child.stdout!
    const [code] = await ended
    if (code !== 0) throw whyThereIsNone(code, await complaint, timeout.aborted)
  } finally {
    child.kill('SIGKILL')
  }
}

const program = fileURLToPath(new URL('../../../sim/main.ts', import.meta.url))
const heap = [`--max-old-space-size=${limits.heapMib}`, '--max-semi-space-size=16']

/** It finds the files as its own files 3 and 4, and has nothing else of the agent. */
function startSimulator(files: readonly FileHandle[], signal: AbortSignal): ChildProcess {
  const words = ['sim', '--from', '/dev/fd/3', '--changes', '/dev/fd/4', '--progress']
  const command = [process.execPath, '--no-warnings', ...heap, program, ...words]
  const [first, ...rest] = withoutOurFiles(command)
  const { NODE_COMPILE_CACHE } = process.env
  const child = spawn(first, rest, {
    env: { ...(NODE_COMPILE_CACHE && { NODE_COMPILE_CACHE }) },
    stdio: ['ignore', 'pipe', 'pipe', ...files.map(({ fd }) => fd)],
    signal,
    killSignal: 'SIGKILL',
  })
  child.on('error', () => undefined)
  if (child.pid !== undefined) giveWay(child.pid)
  return child
}

/** The agent and its tasks go first. If the machine has too little memory, this process is the one that is ended. */
function giveWay(pid: number): void {
  // It may have ended already.
  attempt(() => setPriority(pid, constants.priority.PRIORITY_LOW))
  void writeFile(`/proc/${pid}/oom_score_adj`, '1000').catch(() => undefined)
}

/**
 * A file that only its holder can read. It has no name any more, so nothing of it is left however the agent ends. All
 * is written at given positions, because who opens `/dev/fd/3` may begin where the last write has ended.
 */
async function privateFile(
  directory: string,
  content: Iterable<string> | AsyncIterable<string>,
): Promise<FileHandle> {
  const path = join(directory, `what-if-${randomBytes(6).toString('hex')}`)
  const file = await open(path, 'wx+', 0o600)
  try {
    await unlink(path)
    const target = createWriteStream('', { fd: file.fd, start: 0, autoClose: false })
    await pipeline(Readable.from(content), target)
    return file
  } catch (error) {
    await file.close()
    throw new RequestProblem(
      'storage-failed',
      `the snapshot cannot be written: ${(error as Error).message}`,
    )
  }
}
