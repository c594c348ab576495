/** Runs a command inside a running container, for somebody who talks with it. */
import type { Duplex } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import type Docker from 'dockerode'
import { killedCode } from '../exit.ts'
import { type Client, endSession, type Session, sessionMarker } from '../session.ts'
import { ask, inspectExec } from './engine/engine.ts'
import { FrameReader } from './output.ts'

export async function converseInside(
  docker: Docker,
  container: string,
  session: Session,
): Promise<number> {
  const marker = sessionMarker()
  const Tty = session.terminal !== undefined
  const options = {
    Cmd: [...session.command],
    Env: Object.entries(marker).map(([name, value]) => `${name}=${value}`),
    ...{ Tty, AttachStdin: true, AttachStdout: true, AttachStderr: true },
  }
  const exec = await ask('exec-failed', docker.getContainer(container).exec(options))
  const stream = await ask('exec-failed', exec.start({ hijack: true, stdin: true, Tty }))
  stream.on('error', () => undefined)
  // The engine has no request that ends a command. Where it runs on another machine, the command has to end by itself.
  const end = () => {
    stream.destroy()
    return endSession(marker)
  }
  session.signal.addEventListener('abort', end, { once: true })
  if (session.signal.aborted) await end()
  followSize(exec, session)
  const hasEnded = await passOn(stream, session)
  session.signal.removeEventListener('abort', end)
  // As with `docker exec`, what a command has left in the background goes on, and ends with the container.
  if (hasEnded && !session.signal.aborted) stream.destroy()
  else await end()
  return await exitCodeOf(exec)
}

export function followSize(exec: Docker.Exec | Docker.Container, { terminal }: Client): void {
  if (terminal === undefined) return
  const apply = () => {
    const { columns: w, rows: h } = terminal.size
    // This fails when the command has just ended.
    exec.resize({ w, h }).catch(() => undefined)
  }
  terminal.on('resize', apply)
  apply()
}

/** Resolves with false if the client or the engine has gone before the output had ended. */
export async function passOn(stream: Duplex, session: Client): Promise<boolean> {
  // What the command does not want to read must not hold up the client.
  stream.once('close', () => session.stdin.resume())
  session.stdin.pipe(stream)
  const frames = new FrameReader()
  try {
    for await (const bytes of stream as AsyncIterable<Uint8Array>)
      if (session.terminal) await session.write('stdout', bytes)
      else for (const frame of frames.push(bytes)) await session.write(frame.stream, frame.payload)
    return true
  } catch {
    return false
  }
}

/** The engine notes the exit code a moment after the output has ended, and forgets it with the container. */
async function exitCodeOf(exec: Docker.Exec): Promise<number> {
  for (let attempt = 0; attempt < 50; attempt++) {
    const found = await inspectExec(exec).catch(() => undefined)
    if (found === undefined) break
    if (!found.Running && found.ExitCode !== null) return found.ExitCode
    await delay(100)
  }
  return killedCode
}
