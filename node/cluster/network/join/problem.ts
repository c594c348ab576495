/** Explains to the operator why an address could not be joined, and what to do about it. */
import { isIP } from 'node:net'
import { parseHostPort } from '../wire/address.ts'
import { Refusal, type Stranger } from '../wire/refusal.ts'

export interface JoinProblem {
  readonly reason: string
  readonly advice: string
  /** Waiting does not help, so the operator is told at once. */
  readonly isLasting: boolean
  /** What has answered, if it was no agent of this cluster. */
  readonly stranger?: Stranger
}

/** Whoever throws this knows already what to tell the operator. */
export class JoinFailure extends Error {
  override name = 'JoinFailure'
  readonly advice: string

  constructor(reason: string, advice: string) {
    super(reason)
    this.advice = advice
  }
}

const ofSystem: { readonly [code: string]: readonly [reason: string, advice: string] } = {
  ECONNREFUSED: ['connection refused', 'start the agent there, or correct the address'],
  ENOTFOUND: ['no such name is known', 'correct the hostname or the DNS settings'],
  EAI_AGAIN: [
    'the DNS does not answer',
    'correct the hostname or the DNS settings, or use an IP address',
  ],
  EHOSTUNREACH: ['no route to it', 'check that the machine is on, or correct the address'],
  ENETUNREACH: ['no route to it', "check this machine's network, or correct the address"],
  EHOSTDOWN: ['no route to it', 'check that the machine is on, or correct the address'],
  ETIMEDOUT: ['no answer', 'check that the machine is on and no firewall drops the packets'],
  ECONNRESET: ['it hung up at once', 'check that an agent listens there'],
}

const ofStranger: { readonly [stranger in Stranger]: readonly [reason: string, advice: string] } = {
  'another-key': [
    "it has another cluster's key",
    "start this agent with that agent's key file, unless it fetches a rotated key in a moment",
  ],
  'another-version': ['its release has another handshake', 'run the same release on both'],
  libp2p: ['it is no agent but another libp2p program', 'correct the address'],
  http: ['an HTTP server answers there', "join the port of that agent's --listen, not its --api"],
  ssh: ['an SSH server answers there', "join the port of that agent's --listen"],
  silent: [
    'something takes connections there and says nothing',
    'check that an agent listens there and is not hung',
  ],
  'no-agent': ['something that is no agent answers there', 'correct the address'],
  ourselves: ["it is this agent's own address", 'join another agent of the cluster'],
  duplicate: [
    'it has the identity of this agent',
    'one of the two exits, and its log says what to do',
  ],
}

const hungUp = [
  "it hung up: it may be too busy to answer in time, or may not accept this agent's key any more",
  "check its log. If the key is the cause, give this agent the cluster's current key file",
] as const

export function joinProblem(error: unknown): JoinProblem {
  if (error instanceof JoinFailure) return problem([error.message, error.advice], false)
  const causes = causesOf(error)
  const refusal = causes.find((each) => each instanceof Refusal)
  if (refusal !== undefined)
    return { ...problem(ofStranger[refusal.stranger], true), stranger: refusal.stranger }
  const code = causes.map((each) => (each as { code?: string }).code ?? '').find(isKnown)
  if (code !== undefined) return problem(ofSystem[code]!, false)
  const names = causes.map(({ name }) => name)
  if (names.includes('UnsupportedProtocolError'))
    return problem(ofStranger['another-version'], true)
  if (names.some((name) => name === 'TimeoutError' || name === 'AbortError'))
    return problem(ofSystem.ETIMEDOUT!, false)
  // Noise begins once this agent has accepted the other one's key.
  if (names.includes('EncryptionFailedError')) return problem(hungUp, false)
  return problem(['the connection broke off', 'check the log of that agent'], false)
}

function problem([reason, advice]: readonly [string, string], isLasting: boolean): JoinProblem {
  return { reason, advice, isLasting }
}

function isKnown(code: string): boolean {
  return Object.hasOwn(ofSystem, code)
}

/** Flattens the errors of several addresses, which libp2p and Node.js combine into one. */
function causesOf(error: unknown): Error[] {
  if (!(error instanceof Error)) return []
  const { errors = [], cause } = error as { errors?: unknown[]; cause?: unknown }
  return [error, ...errors.flatMap(causesOf), ...causesOf(cause)]
}

/** A server has just answered there, so this only has to outlast a busy moment. */
const askTimeoutMs = 5000

/**
 * Operators often give the port of an agent's API instead of the one for other agents. The API tells the right one.
 * Resolves with undefined if no such API answers.
 */
export async function portToJoin(address: string): Promise<string | undefined> {
  const at = parseHostPort(address)
  if (at === undefined) return undefined
  const host = isIP(at.host) === 6 ? `[${at.host}]` : at.host
  try {
    const signal = AbortSignal.timeout(askTimeoutMs)
    const answer = await fetch(`http://${host}:${at.port}/healthz`, { signal, redirect: 'error' })
    const { peerPort } = (await answer.json()) as { peerPort?: unknown }
    return Number.isSafeInteger(peerPort) ? `${host}:${peerPort}` : undefined
  } catch {
    return undefined
  }
}
