/** Keeps the contents of large documents unpacked only while they are in use. */
import { BoundedCache } from '../../shared/bounded-cache.ts'
import type { Content } from './documents.ts'

/** Smaller documents stay unpacked once they have been read. */
const smallBytes = 32 * 1024
/** The contents that were used last stay unpacked, up to this much JSON. */
const keptBytes = 8 * 1024 * 1024

/** A watch keeps an object and not its content. This keeps the content for as long, so all readers share one copy. */
const contents = new WeakMap<object, Content>()

export class Unpacked {
  readonly #recent = new BoundedCache<Content, Content>(keptBytes)

  /** Returns a function that calls `unpack` only if the content is not in memory. */
  lazily(bytes: number, unpack: () => Content): () => Content {
    let small: Content | undefined
    if (bytes <= smallBytes) return () => (small ??= unpack())
    let last: WeakRef<object> | undefined
    return () => {
      const object = last?.deref()
      const content = object === undefined ? unpack() : contents.get(object)!
      if (object === undefined) {
        last = new WeakRef(content.object)
        contents.set(content.object, content)
      }
      return this.#recent.get(content, () => ({ value: content, size: bytes }))
    }
  }
}
