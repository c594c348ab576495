/** Turns what goes wrong between the agent and the engine into a RuntimeFailure. */
import { within } from '../../../../base/within.ts'
import { RuntimeFailure } from '../../runtime.ts'

interface EngineError extends Error {
  /** HTTP status. Undefined when there was no answer. */
  readonly statusCode?: number
  readonly json?: { readonly message?: unknown } | null
  readonly code?: string
  readonly syscall?: string
}

/** A failure by a time limit has no cause, so `error` may be undefined. */
export function statusOf(error: unknown): number | undefined {
  return (error as EngineError | undefined)?.statusCode
}

/** For `catch`: turns an answer with one of these statuses into undefined. */
export function ignoreStatus(...statuses: number[]): (error: unknown) => undefined {
  return (error) => {
    if (!statuses.includes(statusOf(error) ?? 0)) throw error
  }
}

function engineMessage(error: unknown): string {
  const { json, message } = error as EngineError
  return (typeof json?.message === 'string' ? json.message : message).trim()
}

/** The engine's words for these mistakes do not say what to do. */
const explanations: readonly (readonly [RegExp, string])[] = [
  [
    /could not select device driver/,
    "the engine cannot provide GPUs: install NVIDIA's Container Toolkit and restart it",
  ],
  [
    /error setting rlimit/,
    'the engine cannot apply these docker.ulimits: lower them, or raise its own',
  ],
  [
    /unable to apply caps/,
    'the engine lacks one of docker.capabilities itself: leave that out, or docker.privileged, which asks for all',
  ],
  [
    /adding custom device/,
    'this node lacks one of docker.devices: correct it, or choose nodes by constraints',
  ],
  [
    /unknown log opt|logging (plugin|driver:)/,
    'the engine cannot log in this way: check docker.logs',
  ],
  [
    /rootfs is marked read-only/,
    'no file can be copied into a container with docker.readOnly: use docker.directories, or mount the artifact',
  ],
  [/driver does not support reading/, 'the engine keeps no logs with this docker.logs.driver'],
]

function explained(message: string): string {
  const [, explanation] = explanations.find(([words]) => words.test(message)) ?? []
  return explanation === undefined ? message : `${explanation} (${message})`
}

/** `refusal` is the code of the failure when the engine has answered and refused. */
export function engineFailure(error: unknown, refusal: string): RuntimeFailure {
  if (error instanceof RuntimeFailure) return error
  const { code, syscall } = error as EngineError
  if (statusOf(error) !== undefined)
    return new RuntimeFailure(refusal, explained(engineMessage(error)), true, error)
  // Without a connection, the request was never sent. After that, it may have been carried out.
  const wasNeverSent = syscall === 'connect' || code === 'ENOTFOUND'
  const message = `the Docker engine does not answer: ${engineMessage(error)}`
  return new RuntimeFailure('engine-unavailable', message, wasNeverSent, error)
}

/** When the engine dies in the middle of an answer, the client would wait for the rest for ever. */
export async function withinTime<T>(answer: Promise<T>, timeoutMs: number): Promise<T> {
  return await within(answer, timeoutMs, () => {
    const message = `the Docker engine did not answer within ${timeoutMs} ms`
    throw new RuntimeFailure('engine-unavailable', message, false)
  })
}
