/** A small ordered key-value store with atomic, durable batches. */
import type { Value } from '../../../protocol/base/value.ts'
import type { StoreWrite } from '../../../protocol/contract/effect.ts'

export interface Store {
  /** All entries, in the order of their keys. */
  entries(): AsyncIterable<{ key: string; value: Value }>
  /**
   * Resolves when all writes are durable. Rejects with a StoreFailure. Those that can wait are written with the next
   * ones, or a moment later.
   */
  write(writes: readonly StoreWrite[], canWait?: boolean): Promise<void>
  close(): Promise<void>
}

export class StoreFailure extends Error {
  override name = 'StoreFailure'
  /** `disk-full`, `locked`, `corrupt` or `io`. */
  readonly code: string

  constructor(code: string, message: string, cause?: unknown) {
    super(message, { cause })
    this.code = code
  }
}

/** LevelDB has one code for all IO errors, so the cause is found in the text of the system. */
export function storeFailure(error: unknown): StoreFailure {
  if (error instanceof StoreFailure) return error
  const message = `${messageOf(error)} ${messageOf((error as Error).cause)}`.trim()
  const code = codes.find(([pattern]) => pattern.test(message))?.[1] ?? 'io'
  return new StoreFailure(code, message, error)
}

const codes: readonly (readonly [RegExp, string])[] = [
  [/no space left|quota exceeded|file too large/i, 'disk-full'],
  [/already held|LEVEL_LOCKED|lock .*(unavailable|held)/i, 'locked'],
  [/corruption|LEVEL_CORRUPTION|checksum/i, 'corrupt'],
]

function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return ''
  const { code } = error as { code?: unknown }
  return `${typeof code === 'string' ? code : ''} ${error.message}`.trim()
}
