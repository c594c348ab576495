/** Copies files from and to tasks: what the runtimes have in common. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import type { FilesReport, FilesTask } from '../../base/archive/task.ts'
import { spawn } from '../../base/spawn.ts'
import { withoutOurFiles } from './clean-start.ts'
import { defaultPath } from './command.ts'
import { RuntimeFailure, type TaskExit, type TaskRef, type TextFile, taskKey } from './runtime.ts'

export interface CopyFrom {
  /** A relative one begins in the directory of the task. */
  readonly path: string
  /** Called at the end with what could not be read. */
  readonly onReport: (report: FilesReport) => void
}

export interface CopyTo {
  readonly path: string
  /** `cp` puts the files where `cp -r` would, and `into` puts all of the archive into a directory. */
  readonly as: 'cp' | 'into'
  /** It is left as it is after a failure, so that its sender can still be answered. */
  readonly archive: Readable
}

export async function archiveOfTexts(texts: readonly TextFile[]): Promise<Readable> {
  const { tarOf } = await import('../../base/archive/tar.ts')
  return tarOf(
    texts.map(({ path, text, executable }) => [
      { name: path.replace(/^\//, ''), mode: executable ? 0o755 : 0o644 },
      text,
    ]),
  )
}

let program = fileURLToPath(new URL('../../base/archive/process.ts', import.meta.url))

/**
 * Keeps a copy of the program in the data directory of the agent. An upgrade replaces the installation while the agent
 * goes on, and the new program would not understand what this one asks of it.
 */
export function keepFilesProgram(directory: string): void {
  // In a checkout it has parts, which nobody copies. In an installed package it is one file.
  if (program.endsWith('.ts')) return
  const kept = join(directory, 'files-process.mjs')
  try {
    copyFileSync(program, kept)
    program = kept
  } catch {
    // The disk is full. Until an upgrade the installed one will do.
  }
}

/** The archives are outside of the heap, and a tree is walked file by file. */
const heap = ['--max-semi-space-size=2', '--max-old-space-size=128']

export interface FilesProcess {
  readonly child: ChildProcess
  readonly stdin: Writable
  readonly stdout: Readable
  /** Resolves at its end. Rejects if it has failed. */
  readonly report: Promise<FilesReport>
}

/** Starts a process that packs or unpacks in this directory. `through` is a command that starts it. */
export function startFiles(
  task: FilesTask,
  cwd: string,
  through: readonly string[] = [],
): FilesProcess {
  const words = [process.execPath, '--no-warnings', ...heap, program, JSON.stringify(task)]
  const [first, ...rest] = withoutOurFiles([...through, ...words])
  const { NODE_COMPILE_CACHE } = process.env
  const child = spawn(first, rest, {
    cwd,
    // With io_uring, Node.js would go on with the rights that it had at its start.
    env: {
      UV_USE_IO_URING: '0',
      PATH: defaultPath,
      ...(NODE_COMPILE_CACHE && { NODE_COMPILE_CACHE }),
    },
    stdio: ['pipe', 'pipe', 'pipe'],
  })
  const { stdin, stdout, stderr } = child
  stdin.on('error', () => undefined)
  const report = readReport(child, stderr)
  report.catch(() => undefined)
  return { child, stdin, stdout, report }
}

/** After the report all is done. Node.js 24 has been seen to hang while it ends, and nobody waits for that. */
const endMs = 2000

async function readReport(child: ChildProcess, stderr: Readable): Promise<FilesReport> {
  const started = once(child, 'spawn')
  stderr.on('data', (bytes: Buffer) => {
    if (!bytes.includes('"leftOut":')) return
    const timer = setTimeout(() => child.kill('SIGKILL'), endMs)
    child.once('exit', () => clearTimeout(timer))
  })
  const [said] = await Promise.all([text(stderr), started]).catch((error: Error) => {
    throw new RuntimeFailure('copy-failed', `the copy could not start: ${error.message}`, true)
  })
  const last = said.trimEnd().split('\n').at(-1)!
  if (!last.startsWith('{')) {
    const message = `the copy was aborted${last === '' ? '' : `: ${last}`}`
    throw new RuntimeFailure('copy-failed', message, false)
  }
  const report = JSON.parse(last) as FilesReport
  const { failure } = report
  if (failure) throw new RuntimeFailure(failure.code, failure.message, false)
  return report
}

/** How soon a copy ends after its task. */
const lookMs = 200

interface Ending {
  /** Undefined while the task runs. */
  readonly exit: TaskExit | undefined
}

/** What comes out of the source, unless the task ends before that is complete. */
export async function* readWhileRunning(
  ref: TaskRef,
  task: Ending,
  source: Readable,
): AsyncGenerator<Uint8Array> {
  const end = () => task.exit !== undefined && source.destroy(endedBefore(ref))
  const timer = setInterval(end, lookMs)
  try {
    yield* source
  } finally {
    clearInterval(timer)
  }
}

/** `end` is called if the task ends before the copy does. */
export async function writeWhileRunning<T>(
  ref: TaskRef,
  task: Ending,
  copy: Promise<T>,
  end: () => void,
): Promise<T> {
  let hasEnded = false
  const timer = setInterval(() => {
    if (task.exit === undefined || hasEnded) return
    hasEnded = true
    end()
  }, lookMs)
  try {
    const copied = await copy
    if (!hasEnded) return copied
  } catch (error) {
    if (!hasEnded) throw error
  } finally {
    clearInterval(timer)
  }
  throw endedBefore(ref)
}

function endedBefore(ref: TaskRef): RuntimeFailure {
  const message = `${taskKey(ref)} has ended before the copy was complete`
  return new RuntimeFailure('not-running', message, false)
}
