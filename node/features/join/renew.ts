/** Decides whether a machine that shows only its identity gets the cluster's key. It does if it is a member. */
import { formatKeyring } from '../../cluster/identity/keyring.ts'
import {
  agentProofOf,
  type JoinAnswer,
  type MemberRequest,
  refusals,
  refused,
  starting,
} from './exchange.ts'
import type { JudgeInit } from './judge.ts'

/** Every answer is signed, because the member acts on it only if it trusts this agent. */
export function answerMember(
  init: JudgeInit,
  request: MemberRequest | undefined,
  binding: Uint8Array,
): JoinAnswer {
  const { self: member, seal } = init.identity
  const signature = Buffer.from(seal.sign(agentProofOf(binding))).toString('hex')
  return { ...decide(init, request, binding), member, signature }
}

function decide(init: JudgeInit, request: MemberRequest | undefined, binding: Uint8Array) {
  const { identity, keyring, roster } = init
  const view = init.view()
  if (view === undefined) return starting
  const signature = Buffer.from(request?.signature ?? '', 'hex')
  if (request === undefined || !identity.seal.verify(request.member, binding, signature))
    return refused('the machine has not proved its identity', 'run the same release on both')
  const standing = roster.standingOf(request.member, view)
  if (standing === 'member')
    return {
      type: 'admitted',
      keyring: formatKeyring(keyring),
      roster: roster.toHandOver(view),
    } as const
  const { reason, advice } = refusals[standing]
  return {
    ...refused(reason, advice),
    isRevoked: standing === 'revoked',
    lacksCertificate: standing === 'uncertified',
  }
}
