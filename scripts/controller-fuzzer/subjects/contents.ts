/** The contents of the files that clients have pushed, by SHA-256. */
import { hash } from 'node:crypto'

export class Contents {
  readonly #texts = new Map<string, string>()

  add(text: string): string {
    const sha256 = hash('sha256', text)
    this.#texts.set(sha256, text)
    return sha256
  }

  has(sha256: string): boolean {
    return this.#texts.has(sha256)
  }

  of(sha256: string): Buffer {
    return Buffer.from(this.#texts.get(sha256)!)
  }
}
