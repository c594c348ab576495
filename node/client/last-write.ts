/** Remembers the read token of a client's last write, so that its next requests see that write at any agent. */
import { readTokenHeader, readTokenKeptMs } from '../http/read-token-header.ts'

export class LastWrite {
  #token: string | undefined
  #at = 0

  /** `answer` is the parsed body of any answer. Returns its read token. */
  note(answer: unknown): string | undefined {
    const token = (answer as { readonly readToken?: unknown } | null)?.readToken
    if (typeof token !== 'string') return undefined
    this.#token = token
    this.#at = performance.now()
    return token
  }

  headers(): { [name: string]: string } {
    const isRecent = performance.now() - this.#at < readTokenKeptMs
    return this.#token !== undefined && isRecent ? { [readTokenHeader]: this.#token } : {}
  }
}
