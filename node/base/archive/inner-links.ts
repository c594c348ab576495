/**
 * The symbolic links of an archive, none of which may lead out of it.
 *
 * Where `lib/../bin` leads is known only if `lib` is a directory: if it is a link itself, `..` is the directory above
 * its target. That shows when all of the archive is there. Links that lead through such a link are refused, even if
 * they stay inside, as a task may have several archives in one directory, and another one could bring another link.
 */
import { lstatSync } from 'node:fs'
import { FilesFailure } from './failure.ts'
import type { Headers } from './tar.ts'

/** The system takes no longer paths. */
const pathMax = 4096
/** An entry has two paths of up to 4 KiB, so all take 10,000 × 2 × 4 KiB = 80 MiB at most. Few archives have any. */
const leftMax = 10_000

export class InnerLinks {
  /** Maps the path of a directory to the link that goes into it and out of it again by `..`. */
  readonly #left = new Map<string, string>()

  /** `parts` is where the entry is. Throws if it is a link that leads out of the archive. */
  add(parts: readonly string[], { name, type, linkname }: Headers): void {
    if (type !== 'symlink' || !linkname) return
    if (name.length + linkname.length > pathMax)
      throw refusal('the archive has a link whose path is too long')
    const link = `the archive has ${name}, a link to ${linkname}`
    const at = parts.slice(0, -1)
    let isInNamed = false
    for (const step of linkname.split('/').filter((each) => each !== '' && each !== '.')) {
      if (step !== '..') at.push(step)
      else {
        if (isInNamed) this.#left.set(at.join('/'), link)
        if (at.pop() === undefined) throw refusal(`${link}, which is outside of it`)
      }
      isInNamed = step !== '..'
    }
    if (linkname.startsWith('/')) throw refusal(`${link}, which is outside of it`)
    if (this.#left.size > leftMax)
      throw refusal(`the archive has more than ${leftMax} links with .. after a name`)
  }

  /** Must be called when all of the archive is in the directory. */
  check(root: string): void {
    const known = new Set<string>()
    for (const [path, link] of this.#left)
      for (let end = 0; end !== path.length;) {
        end = path.indexOf('/', end + 1)
        if (end < 0) end = path.length
        const directory = path.slice(0, end)
        if (known.has(directory)) continue
        if (!lstatSync(`${root}/${directory}`, { throwIfNoEntry: false })?.isDirectory())
          throw refusal(`${link}, which could be outside of it, as ${directory} is not a directory`)
        known.add(directory)
      }
  }
}

function refusal(message: string): FilesFailure {
  return new FilesFailure('copy-impossible', message)
}
