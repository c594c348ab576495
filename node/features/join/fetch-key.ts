/**
 * Gets the cluster's key for a join token, before an agent starts for the first time. It asks one agent after the other
 * until one gives the key or refuses for good, and logs each new reason at once.
 *
 * The addresses are asked in the order in which they were given. So machines that start together with the same line
 * meet at the same agent, which counts their uses exactly.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { AgentError, invalidSetting } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { printable } from '../../base/printable.ts'
import { type Handover, parseHandover } from '../../cluster/identity/handover.ts'
import { JoinFailure, joinProblem } from '../../cluster/network/join/problem.ts'
import { type HostPort, listenedOn } from '../../cluster/network/wire/address.ts'
import { Refusal } from '../../cluster/network/wire/refusal.ts'
import { sampled } from '../../cluster/network/wire/resolve.ts'
import { backOffMs, timing } from '../../cluster/network/wire/timing.ts'
import { askForKey, type Newcomer } from './ask.ts'
import { findAgents, type Seeker } from './find.ts'

export interface FetchInit extends Omit<Newcomer, 'address'> {
  /** The operator has given these with `--join`. */
  readonly join: readonly string[]
  readonly listen: HostPort
  readonly seeker: () => Seeker
  readonly logger: Pick<Logger, 'info' | 'warn'>
}

const pauses = { minMs: 1000, maxMs: timing.joinMaxMs }
/** After so many rounds, which take ten minutes, the reasons are logged again. */
const roundsPerReport = 60

/** Rejects with an AgentError after a final refusal, and with the system's error if it cannot listen. */
export async function fetchKey(init: FetchInit): Promise<Handover> {
  if (init.join.length === 0)
    throw invalidSetting('--join-token needs --join, the address of an agent to join')
  // The agent that is asked connects to this port, and so finds out whether a firewall is in the way.
  const server = createServer((socket) => socket.destroy()).listen(init.listen)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  try {
    return await askAgainAndAgain(init, port)
  } finally {
    await once(server.close(), 'close')
  }
}

async function askAgainAndAgain(init: FetchInit, port: number): Promise<Handover> {
  const reported = new Set<string>()
  for (let round = 0; ; round++) {
    if (round % roundsPerReport === 0) reported.clear()
    const newcomer: Newcomer = { ...init, address: { host: init.seeker().host, port } }
    for (const given of init.join) {
      const handover = await askAll(given, init, newcomer, (at, error) => {
        const { reason, advice } = joinProblem(error)
        if (!reported.has(given + reason))
          init.logger.warn(`cannot join ${at}: ${reason}; ${advice}. This agent keeps trying`)
        reported.add(given + reason)
      })
      if (handover !== undefined) return handover
    }
    await sleep(backOffMs(round, pauses))
  }
}

/** Asks the agents behind one entry of `--join`. Resolves with undefined if none has given the key. */
async function askAll(
  given: string,
  { seeker, logger }: FetchInit,
  newcomer: Newcomer,
  report: (at: string, error: unknown) => void,
): Promise<Handover | undefined> {
  const found = await findAgents(given, seeker()).then(
    sampled,
    (error) => void report(given, error),
  )
  for (const agent of listenedOn(found ?? [])) {
    const at = given.includes(agent.host) ? given : `${given} at ${agent.host}`
    try {
      const handover = await keyFrom(agent, at, newcomer)
      logger.info(`received the key of cluster ${handover.keyring.cluster} from ${at}`)
      return handover
    } catch (error) {
      if (error instanceof AgentError) throw error
      report(at, error)
    }
  }
  return undefined
}

async function keyFrom(agent: HostPort, at: string, newcomer: Newcomer): Promise<Handover> {
  const { host, port } = newcomer.address
  if (agent.host === host && agent.port === port) throw new Refusal('ourselves')
  const answer = await askForKey(agent, newcomer)
  if (answer.type === 'refused') {
    const [reason, advice] = [printable(answer.reason), printable(answer.advice)]
    if (!answer.isFinal) throw new JoinFailure(reason, advice)
    throw new AgentError('join-refused', `cannot join ${at}: ${reason}; ${advice}`)
  }
  const handover = parseHandover(answer)
  if (handover === undefined) throw new Refusal('another-version')
  return handover
}
