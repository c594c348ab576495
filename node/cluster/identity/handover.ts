/** An agent gives this to a machine that it admits, and to a member that lacks the newest key. */
import { type Keyring, parseKeyring } from './keyring.ts'
import type { RosterState } from './roster.ts'

export interface Handover {
  readonly keyring: Keyring
  /** An agent of an earlier release gives none. */
  readonly roster: RosterState | undefined
  /** The agent could not dial the machine. */
  readonly needsRelay?: boolean | undefined
}

/** `keyring` is the text of a key file. Returns undefined if it is none. */
export function parseHandover(given: {
  readonly keyring: string
  readonly roster?: RosterState | undefined
  readonly needsRelay?: boolean | undefined
}): Handover | undefined {
  const keyring = parseKeyring(given.keyring)
  return keyring && { keyring, roster: given.roster, needsRelay: given.needsRelay }
}
