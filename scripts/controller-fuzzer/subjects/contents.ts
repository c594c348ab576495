/** The contents of the files that clients have pushed, by SHA-256. */
import { hash } from 'node:crypto'
import type { Subject } from '../world/subject.ts'

export class Contents implements Subject {
  readonly #texts = new Map<string, string>()

  start(): void {}

  add(text: string): string {
    const sha256 = hash('sha256', text)
    this.#texts.set(sha256, text)
    return sha256
  }

  of(sha256: string): Buffer {
    return Buffer.from(this.#texts.get(sha256)!)
  }
}
