/**
 * Decides whether a newcomer gets the cluster's key. The use of its token is counted last, so a join that cannot work
 * costs none. Only a newcomer with the right secret learns anything of the cluster, or makes this agent connect to it.
 */
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { Problem } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { hasMakerEnded } from '../../api/auth/access-tokens.ts'
import type { Logger } from '../../base/logger.ts'
import { named } from '../../base/named.ts'
import type { Driver } from '../../cluster/driver.ts'
import { keyName } from '../../cluster/identity/cluster-key.ts'
import type { Identity } from '../../cluster/identity/identity.ts'
import { formatKeyring, type Keyring } from '../../cluster/identity/keyring.ts'
import type { Roster } from '../../cluster/identity/roster.ts'
import { isListening } from '../../cluster/network/knock.ts'
import { toMultiaddr } from '../../cluster/network/wire/address.ts'
import { isLoopback, isSameToken } from '../../http/auth.ts'
import { type JoinAnswer, type JoinRequest, refusals, refused, starting } from './exchange.ts'
import { digestOf } from './token.ts'

export interface JudgeInit {
  readonly keyring: Keyring
  readonly roster: Roster
  readonly identity: Pick<Identity, 'self' | 'seal'>
  readonly driver: Pick<Driver, 'request'>
  readonly logger: Pick<Logger, 'info'>
  /** Returns undefined until the agent is ready. */
  view(): ClusterView | undefined
}

interface Connection {
  /** The newcomer has connected from this host. */
  readonly from: string
  /** The newcomer has to sign these bytes. */
  readonly binding: Uint8Array
}

/** A host may try so many wrong secrets in a minute. */
const guessesMax = 10
const guessesMs = 60_000
/** The guesses of so many hosts are counted: 4,096 × 100 B. Others are still limited as handshakes of the network. */
const guessersMax = 4096
/** A lost SYN is sent again after a second. */
const knockMs = 1500

const newLine = '`starling join-command` on a node of the cluster prints a new command'

export class Judge {
  readonly #init: JudgeInit
  readonly #guesses = new Map<string, number>()
  #guessesSince = performance.now()

  constructor(init: JudgeInit) {
    this.#init = init
  }

  /** `request` is undefined if it could not be read. */
  async decide(request: JoinRequest | undefined, connection: Connection): Promise<JoinAnswer> {
    const { keyring, roster, driver, logger } = this.#init
    const view = this.#init.view()
    if (view === undefined) return starting
    if (request === undefined)
      return refused('the agent cannot read the request', 'run the same release on both machines')
    const { id, member, name } = request
    const { isLocked } = roster
    const use = { type: 'use-join-token', id, member, name, isLocked, copies: null } as const
    const refusal =
      this.#checkToken(request, connection, view) ??
      refusalFor(view.foresee(use)) ??
      checkName(request, view) ??
      checkLoopback(request, connection)
    if (refusal !== undefined) return refusal
    const needsRelay = !(await isListening([toMultiaddr(request)], knockMs))
    const unreachable = needsRelay ? checkRelays(request, view) : undefined
    if (unreachable !== undefined) return unreachable
    const reply = await driver.request(use)
    if (!reply.ok) return refusalFor(reply.problem)!
    logger.info({ id: member }, `${name} at ${connection.from} was admitted with join token ${id}`)
    const handover = { keyring: formatKeyring(keyring), roster: roster.toHandOver(view) }
    return { type: 'admitted', ...handover, ...(needsRelay && { needsRelay }) }
  }

  #checkToken(request: JoinRequest, { from, binding }: Connection, view: ClusterView) {
    const { keyring, roster, identity } = this.#init
    const { id, secret, member, signature } = request
    const guesses = this.#guessesOf(from)
    if (guesses >= guessesMax)
      return refused('too many wrong join tokens from this address', 'wait a minute')
    const token = kinds.joinToken.read(view.record(kinds.joinToken.key(id))?.body ?? null)
    if (token === undefined)
      return refused(
        'the agent does not know the join token',
        `it expired over a day ago, or was created on a node that this agent cannot reach; ${newLine}`,
      )
    if (!isSameToken(digestOf(secret), token.digest)) {
      if (guesses > 0 || this.#guesses.size < guessersMax) this.#guesses.set(from, guesses + 1)
      return final(`the secret of the join token ${id} is wrong`, 'copy the whole command again')
    }
    if (!identity.seal.verify(member, binding, Buffer.from(signature, 'hex')))
      return final('the new machine has not proved its identity', 'run the same release on both')
    // After a partition both sides may say this of each other, so the name tells the operator which one is meant.
    const revoked = roster.revoked.find((each) => each.member === member)
    if (revoked)
      return final(`${refusals.revoked.reason} (${revoked.name})`, refusals.revoked.advice)
    if (roster.isLocked && !request.hasRoster)
      return final(
        'the cluster is locked, and the release of the new node does not support certificates',
        'install the release of the cluster',
      )
    if (hasMakerEnded(token, view))
      return final(
        `the join token ${id} is no longer valid, because the token that created it has expired or was revoked`,
        newLine,
      )
    if (!roster.soundKeys(keyring, view.time()).some((key) => keyName(key) === token.key))
      return final(`the cluster's key was replaced after the join token ${id} was created`, newLine)
    return undefined
  }

  #guessesOf(host: string): number {
    if (performance.now() - this.#guessesSince > guessesMs) {
      this.#guesses.clear()
      this.#guessesSince = performance.now()
    }
    return this.#guesses.get(host) ?? 0
  }
}

function refusalFor(problem: Problem | undefined): JoinAnswer | undefined {
  if (problem === undefined) return undefined
  if (problem.code === 'invalid') return final(problem.detail, newLine)
  return refused(
    `the agent cannot record the use of the join token: ${problem.detail}`,
    'check its log',
  )
}

/** A machine may take the name of one that is down, because that is how machines are replaced. */
function checkName({ name, member }: JoinRequest, view: ClusterView): JoinAnswer | undefined {
  const twin = view
    .nodes()
    .find(({ id, state, body }) => body?.name === name && id !== member && isPresent(state))
  if (twin === undefined) return undefined
  return refused(
    `the node at ${twin.body!.host} already has the name ${name}`,
    'give the new machine another --name, or stop that node',
  )
}

function checkLoopback({ host, port }: JoinRequest, { from }: Connection) {
  if (isLoopback(host) && !isLoopback(from.replace(/^\[|\]$/g, '')))
    return refused(
      'the new machine listens only on its loopback address, where other nodes cannot reach it',
      `start it with --listen ${from.includes(':') ? `'[::]:${port}'` : `0.0.0.0:${port}`}`,
    )
  return undefined
}

/** A machine that cannot be dialled is admitted if all nodes can reach it through relays. */
function checkRelays({ host, port, dialsRelays }: JoinRequest, view: ClusterView) {
  const bodies = view.nodeBriefs().flatMap(({ state, body }) => (isPresent(state) && body) || [])
  const older = bodies.filter((body) => !body.dialsRelays).map(({ name }) => name)
  const refuse = (otherwise: string) =>
    refused(
      `the cluster cannot reach the new machine at ${host}, port ${port}`,
      `open that TCP port in its firewall, or give it another address with --advertise. Behind NAT, ${otherwise}`,
    )
  if (!dialsRelays) return refuse('install the release of the cluster')
  if (older.length > 0) return refuse(`upgrade ${named(older)} first`)
  if (bodies.some(({ offersRelay }) => offersRelay)) return undefined
  return refuse('a reachable node without --relay off is required')
}

function final(reason: string, advice: string): JoinAnswer {
  return { type: 'refused', reason, advice, isFinal: true }
}
