/**
 * The error with which a handshake ends if the other side is no member of our cluster, and what it seems to be
 * instead.
 */
export type Stranger =
  /** An agent with another cluster's key. */
  | 'another-key'
  /** An agent of a release with another handshake. */
  | 'another-version'
  /** A libp2p program without a cluster key. */
  | 'libp2p'
  | 'http'
  | 'ssh'
  /** It accepts connections and sends nothing. */
  | 'silent'
  /** It sends something that we do not know. */
  | 'no-agent'
  /** We have dialled our own address. */
  | 'ourselves'
  /** Another agent with our identity. */
  | 'duplicate'

export class Refusal extends Error {
  override name = 'Refusal'
  readonly stranger: Stranger

  constructor(stranger: Stranger) {
    super(stranger)
    this.stranger = stranger
  }
}

/** The first byte of an agent is a small number. A libp2p program begins with a length of 19. */
const versionMax = 15

/**
 * A machine that asks for the cluster's key begins with this byte (node/features/join/). An agent of an earlier release
 * takes it for another version of the handshake, and tells its operator so.
 */
export const newcomerByte = versionMax

/** Guesses what kind of program sends these first bytes, which are not those of our release. */
export function strangerOf(greeting: Uint8Array): Stranger {
  const text = Buffer.from(greeting).toString('latin1')
  if (greeting[0]! > 0 && greeting[0]! <= versionMax) return 'another-version'
  if (text.includes('/multistream/')) return 'libp2p'
  if (text.startsWith('HTTP/')) return 'http'
  return text.startsWith('SSH-') ? 'ssh' : 'no-agent'
}

export function isOurselves(error: unknown): boolean {
  return error instanceof Refusal && error.stranger === 'ourselves'
}
