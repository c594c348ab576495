/** The messages by which voters agree on the next voter list. Agents of earlier releases drop them. */
import { limits } from '../../base/limits.ts'
import {
  anything,
  boolean,
  type Infer,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  text,
} from '../../base/schema.ts'

const open = { keepUnknown: true }
const memberId = text({ min: 1, max: limits.memberIdLength })
const members = list(memberId, limits.voters, 1)
/** Only for the first list: the members that the sender knows to be down (founders.ts). */
const absent = optional(list(memberId, 2 * limits.voters))

export const acceptedSchema = object({ round: natural, by: memberId, members }, open)

/** See recovery.ts. `nodes` is a hash of all nodes that have to agree. */
const recoverySchema = object({ members, nodes: text({ max: 64 }) }, open)

const votersRequestSchema = object(
  {
    type: literal('voters-request'),
    /** The generation of the list that votes. null if there is no list yet. */
    base: nullable(natural),
    generation: natural,
    round: natural,
    /** Left out to ask for a promise (prepare). Otherwise the list to accept. */
    members: optional(members),
    absent,
    recovery: optional(recoverySchema),
    /** The record of the list that votes. */
    records: list(anything(), 1),
  },
  open,
)

const votersResponseSchema = object(
  {
    type: literal('voters-response'),
    generation: natural,
    round: natural,
    phase: literal('prepare', 'accept'),
    vote: literal('yes', 'no', 'abstain'),
    /** Set if the vote is a provisional yes (old-disk.ts). Earlier releases must not count it, so `vote` is no. */
    provisional: optional(literal('unconfirmed', 'rolled-back')),
    isLeaving: boolean(),
    /** The sender's ballot, which the next attempt has to exceed. */
    highest: object({ generation: natural, round: natural }, open),
    accepted: optional(acceptedSchema),
    /** See `Acceptor.quorumDigest`. */
    quorumDigest: optional(nullable(text({ max: 64 }))),
    absent,
    /** The record of the sender's list, if that is another one. */
    records: list(anything(), 1),
  },
  open,
)

export const voterMessages = {
  'voters-request': votersRequestSchema,
  'voters-response': votersResponseSchema,
}

export type RecoveryTerms = Infer<typeof recoverySchema>
export type VotersRequest = Infer<typeof votersRequestSchema>
export type VotersResponse = Infer<typeof votersResponseSchema>
export type VoterMessage = VotersRequest | VotersResponse
