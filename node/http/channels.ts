/**
 * The messages between a command and whoever talks with it, over a WebSocket. They are those of Kubernetes
 * (`v5.channel.k8s.io`), so that the same code serves its clients: the first byte of a message names a channel, and
 * the rest is what goes through it.
 */
import type { WebSocket } from 'ws'
import type { TerminalSize } from '../base/terminal-size.ts'

export const channelProtocol = 'v5.channel.k8s.io'

export const channels = {
  stdin: 0,
  stdout: 1,
  stderr: 2,
  /** One JSON object at the end, which says how the command has ended. */
  status: 3,
  /** The size of the client's terminal. */
  resize: 4,
  /** The client closes the channel that the second byte names. */
  close: 255,
} as const

/** Resolves once the system has taken the message, so whoever waits for that never holds more than one. */
export function send(
  socket: WebSocket,
  channel: keyof typeof channels,
  payload: Uint8Array | string,
): Promise<void> {
  const write = channel === 'stdout' || channel === 'stderr' ? sendData : sendMessage
  return write(socket, channels[channel], Buffer.from(payload))
}

/** Some clients refuse a message of over 64 KiB. */
const dataBytesMax = 32 * 1024

/** Sends a part of a byte stream, in at least one message. */
export async function sendData(
  socket: WebSocket,
  channel: number,
  bytes: Uint8Array,
): Promise<void> {
  const sent: Promise<void>[] = []
  for (let at = 0; at === 0 || at < bytes.length; at += dataBytesMax)
    sent.push(sendMessage(socket, channel, bytes.subarray(at, at + dataBytesMax)))
  await Promise.all(sent)
}

function sendMessage(socket: WebSocket, channel: number, bytes: Uint8Array): Promise<void> {
  const message = Buffer.concat([Buffer.of(channel), bytes])
  return new Promise((resolve, reject) => {
    socket.send(message, (error) => (error ? reject(error) : resolve()))
  })
}

export function writeSize({ columns, rows }: TerminalSize): string {
  return JSON.stringify({ Width: columns, Height: rows })
}

/** Undefined if this is no size. */
export function readSize(payload: Uint8Array): TerminalSize | undefined {
  const { Width: columns, Height: rows } = parse(payload) as { Width?: unknown; Height?: unknown }
  return isLength(columns) && isLength(rows) ? { columns, rows } : undefined
}

/** The kernel has 16 bits for each. A terminal that does not know its size says 0. */
function isLength(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) < 65_536
}

/** How a command has ended: with an exit code, or because of something that `failure` says. */
export type Outcome = { readonly exitCode: number } | { readonly failure: string }

export function writeOutcome(outcome: Outcome): string {
  if ('failure' in outcome)
    return JSON.stringify({
      metadata: {},
      status: 'Failure',
      reason: 'InternalError',
      message: outcome.failure,
    })
  const { exitCode } = outcome
  if (exitCode === 0) return JSON.stringify({ metadata: {}, status: 'Success' })
  return JSON.stringify({
    metadata: {},
    status: 'Failure',
    reason: 'NonZeroExitCode',
    message: `the command ended with exit code ${exitCode}`,
    details: { causes: [{ reason: 'ExitCode', message: String(exitCode) }] },
  })
}

type Cause = { readonly reason?: unknown; readonly message?: unknown } | null

interface Status {
  readonly status?: string
  readonly message?: unknown
  readonly details?: { readonly causes?: unknown }
}

export function readOutcome(payload: Uint8Array): Outcome {
  const { status, message, details } = parse(payload) as Status
  if (status === 'Success') return { exitCode: 0 }
  const causes: readonly Cause[] = Array.isArray(details?.causes) ? details.causes : []
  const code = causes.find((cause) => cause?.reason === 'ExitCode')?.message
  if (typeof code === 'string' && /^[0-9]{1,3}$/.test(code)) return { exitCode: Number(code) }
  return {
    failure:
      typeof message === 'string' ? message : 'the agent did not say how the command has ended',
  }
}

function parse(payload: Uint8Array): object {
  try {
    return Object(JSON.parse(new TextDecoder().decode(payload)))
  } catch {
    return {}
  }
}
