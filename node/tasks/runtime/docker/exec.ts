/** Runs a command inside a running container. */
import type Docker from 'dockerode'
import { BoundedOutput, outputBytesMax } from '../execute.ts'
import { kill } from '../process-identity.ts'
import type { ExecResult } from '../runtime.ts'
import { ask, inspectExec } from './engine/engine.ts'
import { isOfContainer } from './first-process.ts'
import { FrameReader } from './output.ts'

export async function executeInside(
  docker: Docker,
  container: string,
  command: readonly string[],
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<ExecResult> {
  const options = { Cmd: [...command], AttachStdout: true, AttachStderr: true }
  const exec = await ask('exec-failed', docker.getContainer(container).exec(options))
  const stream = await ask('exec-failed', exec.start({}))
  const output = new BoundedOutput(outputBytesMax)
  if (await readWithin(stream, output, timeoutMs, signal)) {
    const { ExitCode } = await inspectExec(exec)
    return { exitCode: ExitCode, output: output.text() }
  }
  const { Pid } = await inspectExec(exec)
  // The engine has no request that ends a command, so we kill the process ourselves.
  if (isOfContainer(Pid, container)) kill(Pid, 'SIGKILL')
  const why = signal?.aborted ? 'cancelled' : `timed out after ${timeoutMs} ms`
  return { exitCode: null, output: output.text() + why }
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
