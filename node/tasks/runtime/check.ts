/** Runs one check once. It always ends within the check's time limit, and leaves no socket behind. */
import { connect } from 'node:net'
import type { CheckSpec } from '../../../protocol/records/job/check.ts'
import { durationMs } from '../../../protocol/records/job/duration.ts'
import { timerMaxMs } from '../../base/timer.ts'
import { checkGrpc } from './grpc-check.ts'
import { checkHttp } from './http-check.ts'
import {
  type ContainerEngine,
  type ExecResult,
  type Runtime,
  RuntimeFailure,
  type TaskRef,
} from './runtime.ts'

export interface CheckResult {
  readonly passing: boolean
  /** How it went, at full length and with whatever secrets it has. */
  readonly output: string
  /** The text that an HTTP server has sent, in the same way. */
  readonly body?: string
}

export type Exec = Runtime['exec']

export interface CheckTarget {
  readonly ref: TaskRef
  readonly host: string
  /** 0 for a command, which needs none. */
  readonly port: number
  readonly engine?: Pick<ContainerEngine, 'healthCommand' | 'lacksListener'> | undefined
  /** A container whose check is not passing. The engine's proxy alone must not make it pass. */
  readonly isUnproven?: boolean
}

/** Resolves with undefined when the check could not be run, because the task's engine does not answer. */
export async function runCheck(
  spec: CheckSpec,
  target: CheckTarget,
  exec: Exec,
): Promise<CheckResult | undefined> {
  const { ref } = target
  const timeoutMs = Math.min(timerMaxMs, Math.max(1, durationMs(spec.timeout)))
  try {
    switch (spec.type) {
      case 'command':
        return resultOf(await exec(ref, spec.command ?? [], timeoutMs), spec.for === 'alert')
      case 'image':
        return resultOf(await exec(ref, await target.engine!.healthCommand(ref), timeoutMs))
      case 'http':
        return await checkHttp(spec, target, timeoutMs)
      case 'grpc':
        return await checkGrpc(spec.service ?? '', target, timeoutMs)
      default:
        return await runTcp(target, timeoutMs)
    }
  } catch (error) {
    if (error instanceof RuntimeFailure && error.code === 'engine-unavailable') return undefined
    return { passing: false, output: (error as Error).message }
  }
}

/** The last line of the output usually says what is wrong. */
function resultOf({ exitCode, output }: ExecResult, isAlert = false): CheckResult {
  const last = output.trim().split('\n').at(-1)
  const how = exitCode === null || (isAlert && last) ? [] : [`exited with ${exitCode}`]
  return { passing: exitCode === 0, output: [...how, ...(last ? [last] : [])].join(': ') }
}

/**
 * Docker's proxy accepts connections to a published port even if nobody listens in the container, and then closes
 * them at once. So a connection counts only if it is still open after this time, or if something was received. A proxy
 * that gets no CPU closes later. So without a listener in the container, the connection must last until the timeout.
 */
const settleMs = 100

function runTcp(target: CheckTarget, timeoutMs: number): Promise<CheckResult> {
  const { ref, host, port, engine, isUnproven } = target
  return new Promise((resolve) => {
    const socket = connect({ host, port })
    let settling: NodeJS.Timeout | undefined
    const finish = (passing: boolean, output: string): void => {
      clearTimeout(timer)
      clearTimeout(settling)
      socket.destroy()
      resolve({ passing, output })
    }
    const pass = (): void => finish(true, `connected to port ${port}`)
    const timer = setTimeout(() => {
      if (socket.connecting) finish(false, `no answer within ${timeoutMs} ms`)
      else setImmediate(pass)
    }, timeoutMs)
    const settle = async (): Promise<void> => {
      if (isUnproven && (await engine?.lacksListener(ref, port).catch(() => false))) return
      // Timers run before sockets are read, so a busy agent may not have seen the close yet.
      setImmediate(pass)
    }
    socket.once('connect', () => {
      settling = setTimeout(settle, Math.min(settleMs, timeoutMs / 2))
    })
    socket.once('data', pass)
    socket.once('end', () => finish(false, `port ${port} closed the connection at once`))
    socket.on('error', (error) => finish(false, error.message))
  })
}
