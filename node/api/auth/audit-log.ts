/**
 * The audit log: who has asked this agent for which change, and with what result. It is one line of JSON for each
 * request, in the data directory. A full file becomes the older one, and the one before that is gone.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as breathe } from 'node:timers/promises'
import { anyNumber, having, many, maybe, readJson, unlimitedText } from '../../base/json/shapes.ts'
import { accessLimits } from '../../base/limits.ts'
import { LogFile } from '../../base/log-file.ts'

export interface AuditEntry {
  /** Unix time in milliseconds at which the request came. */
  readonly at: number
  /** The name of the token. */
  readonly who: string
  /** The id of the access token, or the allocation of the task. */
  readonly id?: string | undefined
  /** The address of the client. */
  readonly from: string
  readonly method: string
  /** The path includes its query. A body is never noted, since it may have a secret in it. */
  readonly path: string
  /** The jobs, secrets and variables that it was about. */
  readonly names: readonly string[]
  /** 101 for a shell that was asked for, and 0 if the client left before the answer. The change may have been made. */
  readonly status: number
}

export const auditFields = {
  ...{ at: anyNumber, who: unlimitedText, id: maybe(unlimitedText), from: unlimitedText },
  ...{ method: unlimitedText, path: unlimitedText, names: many(unlimitedText), status: anyNumber },
}
const entrySchema = having(auditFields)

const pathLength = 512
const namesKept = 8
const nameLength = 160
/** Other requests are served after so many lines have been read, which takes a few milliseconds. */
const linesAtOnce = 2000

export class AuditLog {
  readonly #file: string
  readonly #lines: LogFile

  /** `onError` is told when the disk begins to refuse entries. Requests go on without them. */
  constructor(
    directory: string,
    onError: (error: unknown) => void,
    fileBytes: number = accessLimits.auditFileBytes,
  ) {
    this.#file = join(directory, 'audit.log')
    this.#lines = new LogFile(this.#file, fileBytes, onError)
  }

  add(entry: AuditEntry): void {
    const names = entry.names.slice(0, namesKept).map((name) => name.slice(0, nameLength))
    const line = `${JSON.stringify({ ...entry, path: entry.path.slice(0, pathLength), names })}\n`
    this.#lines.add(line)
  }

  flushed(): Promise<void> {
    return this.#lines.flushed()
  }

  /** Resolves with the last `count` entries that are wanted, the oldest first. */
  async read(isWanted: (entry: AuditEntry) => boolean, count: number): Promise<AuditEntry[]> {
    await this.flushed()
    const found: AuditEntry[] = []
    for (const file of [this.#file, `${this.#file}.1`]) {
      if (found.length >= count) break
      const lines = (await readFile(file, 'utf8').catch(emptyIfMissing)).split('\n')
      for (let i = lines.length - 1; i >= 0 && found.length < count; i--) {
        const entry = auditEntryIn(lines[i]!)
        if (entry !== undefined && isWanted(entry)) found.push(entry)
        if (i % linesAtOnce === 0) await breathe()
      }
    }
    return found.reverse()
  }
}

function emptyIfMissing(error: NodeJS.ErrnoException): string {
  if (error.code === 'ENOENT') return ''
  throw error
}

/** Returns undefined for a line that is torn or damaged. */
export function auditEntryIn(line: string): AuditEntry | undefined {
  return readJson(line, entrySchema)
}
