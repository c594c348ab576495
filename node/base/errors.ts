/**
 * The errors that end an agent or keep it from starting. Each has a stable code, and its message says what to do.
 * Bugs are not among them: they end the process with `bugExitCode` and a flight record.
 */
const errorCodes = {
  /** The machine has another operating system. */
  'needs-linux': { exitCode: 1 },
  /** A flag, variable or settings file is wrong. */
  'setting-invalid': { exitCode: 2 },
  /** The cluster's key is missing. Only a node that joins nobody can make a new one. */
  'key-missing': { exitCode: 2 },
  'key-invalid': { exitCode: 2 },
  /** The key is that of another cluster than the data directory's. */
  'other-cluster': { exitCode: 2 },
  /** The cluster will never give its key for this join token. */
  'join-refused': { exitCode: 2 },
  /** An admin has thrown this node out. */
  revoked: { exitCode: 2 },
  /** The metadata service of the cloud that --cloud names does not answer. */
  'cloud-silent': { exitCode: 1 },
  /** Another agent uses the data directory. */
  'data-locked': { exitCode: 1 },
  /** The data directory cannot be made, read or written. */
  'data-unusable': { exitCode: 1 },
  /** A later release has written the data directory, or its format cannot be read. The agent leaves it untouched. */
  'format-unknown': { exitCode: 2 },
  'disk-full': { exitCode: 1 },
  /** The journal is damaged, and so is the one that was made from what is sound in it. */
  'journal-corrupt': { exitCode: 1 },
  'identity-invalid': { exitCode: 1 },
  /**
   * Another running agent has the same identity, because one data directory is a copy. With the code 2 systemd does not
   * start it again and again, which would let it take the identity as soon as the other machine reboots.
   */
  'identity-in-use': { exitCode: 2 },
  /** Another program listens on the port. */
  'address-in-use': { exitCode: 1 },
  /** The address does not belong to this machine, or the agent may not use it. */
  'address-unusable': { exitCode: 1 },
} as const

export type ErrorCode = keyof typeof errorCodes

/** The exit code after a bug: EX_SOFTWARE in sysexits.h. */
export const bugExitCode = 70

export class AgentError extends Error {
  override name = 'AgentError'
  readonly code: ErrorCode

  constructor(code: ErrorCode, message: string, cause?: unknown) {
    super(message, { cause })
    this.code = code
  }

  get exitCode(): number {
    return errorCodes[this.code].exitCode
  }
}

export function lacksDescriptors(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException
  return code === 'EMFILE' || code === 'ENFILE'
}

export function invalidSetting(message: string): AgentError {
  return new AgentError('setting-invalid', message)
}
