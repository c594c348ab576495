/** Runs a command inside a running container. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type Docker from 'dockerode'
import { tagVariable } from '../exec-tag.ts'
import { BoundedOutput, outputBytesMax } from '../execute.ts'
import { type ExecOptions, type ExecResult, RuntimeFailure } from '../runtime.ts'
import { killCommand } from '../task-processes.ts'
import { readExec } from './engine/answers.ts'
import { ask, inspect, inspectExec } from './engine/engine.ts'
import { ignoreStatus } from './engine/failure.ts'
import { isOfContainer } from './first-process.ts'
import { FrameReader } from './output.ts'

const pollMs = 500

export async function executeInside(
  docker: Docker,
  container: string,
  command: readonly string[],
  timeoutMs: number,
  { signal, tag, exclusive }: ExecOptions = {},
): Promise<ExecResult> {
  const words = exclusive ?? (tag === undefined ? undefined : command)
  const deadline = performance.now() + timeoutMs
  while (words !== undefined) {
    const earlier = await findRun(docker, container, words)
    if (earlier === undefined) break
    // An agent that is not root, or that runs in a container, cannot kill it and has to wait.
    if (exclusive) killRun(earlier, container)
    if (performance.now() > deadline)
      throw new RuntimeFailure('exec-failed', 'an earlier run of the command has not ended', true)
    await sleep(pollMs, undefined, { signal })
  }
  const Env = tag === undefined ? [] : [`${tagVariable}=${tag}`]
  const options = { Cmd: [...command], Env, AttachStdout: true, AttachStderr: true }
  const exec = await ask('exec-failed', docker.getContainer(container).exec(options))
  const stream = await ask('exec-failed', exec.start({}))
  const output = new BoundedOutput(outputBytesMax)
  if (await readWithin(stream, output, timeoutMs, signal)) {
    const { ExitCode } = await inspectExec(exec)
    return { exitCode: ExitCode, output: output.text() }
  }
  const { Running, ExitCode, Pid } = await inspectExec(exec)
  // The output stays open after the command's end while a child has it. One that has not begun has no pid.
  if (!Running && Pid > 0 && ExitCode !== null && !signal?.aborted)
    return { exitCode: ExitCode, output: output.text() }
  killRun(Pid, container)
  const why = signal?.aborted ? 'cancelled' : `timed out after ${timeoutMs} ms`
  return { exitCode: null, output: output.text() + why }
}

/** The engine has no request that ends a command, so we kill its session ourselves. */
function killRun(pid: number, container: string): void {
  if (isOfContainer(pid, container)) killCommand(pid)
}

/** Returns the pid of a running command that begins with these words. */
async function findRun(
  docker: Docker,
  container: string,
  prefix: readonly string[],
): Promise<number | undefined> {
  for (const id of (await inspect(docker, container))?.ExecIDs ?? []) {
    const exec = await ask(
      'exec-failed',
      docker.getExec(id).inspect().then(readExec, ignoreStatus(404)),
    )
    const words = [exec?.ProcessConfig?.entrypoint, exec?.ProcessConfig?.arguments ?? []].flat()
    if (exec?.Running && isDeepStrictEqual(words.slice(0, prefix.length), prefix)) return exec.Pid
  }
  return undefined
}

/** Resolves with false when the command takes longer than `timeoutMs`, or is cancelled. */
async function readWithin(
  stream: NodeJS.ReadableStream & { destroy(): void },
  output: BoundedOutput,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  let isInTime = true
  const giveUp = (): void => {
    isInTime = false
    stream.destroy()
  }
  const timer = setTimeout(giveUp, signal?.aborted ? 0 : timeoutMs)
  signal?.addEventListener('abort', giveUp)
  try {
    const frames = new FrameReader()
    for await (const chunk of stream as AsyncIterable<Uint8Array>)
      for (const { payload } of frames.push(chunk)) output.push(payload)
  } catch (error) {
    if (isInTime) throw error
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener('abort', giveUp)
  }
  return isInTime
}
