/**
 * A file that keeps room for the next start. An agent has to open its journal and store its epoch before it may say
 * anything. On a full disk it deletes this file for that, and makes it again when there is room.
 */
import { existsSync } from 'node:fs'
import { rename, rm, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** LevelDB writes its log of up to 1 MiB to a table when it is opened. The rest lasts for some thousand writes. */
const reserveBytes = 4 * 2 ** 20

export class Reserve {
  /** The disk was full when the agent started, and has had no room since. */
  isSpent = false
  readonly #directory: string
  readonly #file: string
  #isFilling = false

  constructor(directory: string) {
    this.#directory = directory
    this.#file = join(directory, 'reserve')
  }

  async releaseIfFull(): Promise<void> {
    if ((await this.#freeBytes()) >= reserveBytes) return
    this.isSpent = true
    await rm(this.#file, { force: true }).catch(() => undefined)
  }

  /** Never rejects. */
  async fill(): Promise<void> {
    if (this.#isFilling) return
    this.#isFilling = true
    const draft = `${this.#file}.new`
    try {
      if ((await this.#freeBytes()) < 2 * reserveBytes) return
      this.isSpent = false
      if (existsSync(this.#file)) return
      await writeFile(draft, Buffer.alloc(reserveBytes), { mode: 0o600 })
      await rename(draft, this.#file)
    } catch {
      await rm(draft, { force: true }).catch(() => undefined)
    } finally {
      this.#isFilling = false
    }
  }

  async #freeBytes(): Promise<number> {
    const disk = await statfs(this.#directory).catch(() => undefined)
    if (disk === undefined || disk.blocks === 0) return Number.POSITIVE_INFINITY
    // Root may also use the blocks that the file system holds back from others.
    return (process.getuid?.() === 0 ? disk.bfree : disk.bavail) * disk.bsize
  }
}
