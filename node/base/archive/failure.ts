/** Why a file cannot be copied, in words that name the file. */
import { printable } from '../printable.ts'

export type FilesFailureCode =
  /** There is no such file. */
  | 'file-missing'
  /** The user may not read or write it. */
  | 'file-refused'
  /** The disk has no room for it. */
  | 'disk-full'
  /** It cannot be copied like that. */
  | 'copy-impossible'

export class FilesFailure extends Error {
  override name = 'FilesFailure'
  readonly code: FilesFailureCode

  constructor(code: FilesFailureCode, message: string) {
    super(printable(message))
    this.code = code
  }
}

const meanings: { readonly [errno: string]: [FilesFailureCode, string] } = {
  ENOENT: ['file-missing', 'does not exist'],
  EACCES: ['file-refused', 'permission denied'],
  EPERM: ['file-refused', 'permission denied'],
  EROFS: ['file-refused', 'the file system is read-only'],
  ENOSPC: ['disk-full', 'the disk is full'],
  EDQUOT: ['disk-full', "the user's disk quota is exceeded"],
  ENOTDIR: ['copy-impossible', 'there is a file where a directory is needed'],
  EISDIR: ['copy-impossible', 'there is a directory where the file should go'],
  ENAMETOOLONG: ['copy-impossible', 'the name is too long'],
}

/** What the system said about a file, as a failure that people understand. */
export function failureOf(error: unknown, path: string): FilesFailure {
  if (error instanceof FilesFailure) return error
  const { code = '', message } = error as NodeJS.ErrnoException
  const [meaning, words] = meanings[code] ?? ['copy-impossible', message]
  return new FilesFailure(meaning, `${path}: ${words}`)
}
