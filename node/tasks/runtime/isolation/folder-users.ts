/**
 * Each folder has a user of its own on this node, so the kernel keeps its processes from those of other folders. The
 * numbers are drawn by chance and noted in a file. Rejected: a hash of the folder's name, since somebody could look for
 * a name with the hash of another team's folder.
 */
import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import { integer, list, object, text } from '../../../../protocol/base/schema.ts'
import { readNote, writeNote } from '../../../base/json/note-file.ts'
import type { User } from '../command.ts'
import { RuntimeFailure } from '../runtime.ts'

/** systemd leaves these 268 million numbers unused, above those that it gives to containers (its UIDS-GIDS.md). */
const [firstUid, lastUid] = [0x70000000, 0x7ffdffff]
/** A folder keeps its user for good. At 50 bytes each, the file is then 5 MB. */
const foldersMax = 100_000

export const noteSchema = list(
  object({ folder: text({ max: 1024 }), uid: integer(firstUid, lastUid) }),
  foldersMax,
)

export function isFolderUser(uid: number): boolean {
  return firstUid <= uid && uid <= lastUid
}

export class FolderUsers {
  readonly #file: string
  readonly #uids: Map<string, number>

  /** If the file is lost, folders get new users, and their volumes are handed over to those. */
  constructor(dataDir: string) {
    this.#file = join(dataDir, 'folder-users.json')
    this.#uids = new Map(readNote(this.#file, noteSchema)?.map(({ folder, uid }) => [folder, uid]))
  }

  get isEmpty(): boolean {
    return this.#uids.size === 0
  }

  folderOf(uid: number): string | undefined {
    return [...this.#uids].find(([, each]) => each === uid)?.[0]
  }

  of(folder: string): User {
    const uid = this.#uids.get(folder) ?? this.#add(folder)
    return { uid, gid: uid }
  }

  #add(folder: string): number {
    if (this.#uids.size >= foldersMax) {
      const message = `this node has users for ${foldersMax} folders, and no more: drain it, and remove ${this.#file}`
      throw new RuntimeFailure('user-refused', message, true)
    }
    const taken = new Set(this.#uids.values())
    let uid = randomInt(firstUid, lastUid)
    while (taken.has(uid)) uid = randomInt(firstUid, lastUid)
    const known = [...this.#uids].map(([folder, uid]) => ({ folder, uid }))
    writeNote(this.#file, [...known, { folder, uid }])
    this.#uids.set(folder, uid)
    return uid
  }
}
