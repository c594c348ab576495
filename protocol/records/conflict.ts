/** A conflict: a client's write that was acknowledged, and then lost to a write whose author had not seen it. */
import { limits } from '../base/limits.ts'
import { anything, boolean, type Infer, natural, object, optional, text } from '../base/schema.ts'

const open = { keepUnknown: true }

/**
 * An object is back although its tombstone is gone, so nothing is known about the deletion that lost.
 * - `edited`: it was deleted, and changed by a node that did not know that.
 * - `unproven`: it is so old that a deletion would have left no proof.
 */
export const revivals = ['edited', 'unproven'] as const
export type Revival = (typeof revivals)[number]

const writeSchema = object(
  {
    author: text({ min: 1, max: limits.memberIdLength }),
    counter: natural,
    stamp: natural,
    isDeletion: boolean(),
  },
  open,
)

export const conflictSchema = object(
  {
    /** The key that both writes changed. */
    key: text({ min: 1, max: limits.keyLength }),
    loser: writeSchema,
    winner: writeSchema,
    /** The body that lost, if it is kept. The value of a secret stays encrypted. */
    body: optional(anything()),
    /** False while it is unknown whether the winner descends from the loser. Users do not see such a record. */
    isConfirmed: boolean(),
    /** One of `revivals`. If it is set, `loser` only repeats the winner's author and time. */
    revival: optional(text({ max: 32 })),
  },
  open,
)

export type ConflictBody = Infer<typeof conflictSchema>
export type ConflictWrite = ConflictBody['loser']
