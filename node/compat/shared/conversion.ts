/** What a door makes of a foreign file: jobs, and a note for everything that did not carry over. */

export interface Note {
  /** The field in the words of the foreign file, such as `services.db.privileged`. Empty for the file as a whole. */
  readonly path: string
  /** Whole sentences: what happens in place of what the field asks for, or what to change. */
  readonly text: string
  /** Where the field is written, such as `compose.yaml:12` or `Deployment web`. */
  readonly place?: string
  /** The jobs must not run as they are: something is missing in them, or a restriction would not hold. */
  readonly isRefusal?: boolean
}

/** Collects the notes of one translation. */
export class Notes {
  readonly all: Note[] = []

  warn(path: string, text: string): undefined {
    this.all.push({ path, text })
  }

  refuse(path: string, text: string): undefined {
    this.all.push({ path, text, isRefusal: true })
  }
}

export interface ConvertedJob {
  /** The job as somebody would write it. Fields that are undefined count as left out. */
  readonly job: { readonly [field: string]: unknown }
  readonly notes: readonly Note[]
}

export interface Conversion {
  /** They are in the order in which they are to be submitted. */
  readonly jobs: readonly ConvertedJob[]
  /** The notes that belong to no job. */
  readonly notes: readonly Note[]
}

/** A file cannot be read at all. The message says where and why. */
export class UnreadableFile extends Error {
  override name = 'UnreadableFile'
}

export function allNotes({ jobs, notes }: Conversion): Note[] {
  return [...notes, ...jobs.flatMap((each) => each.notes)]
}

/** `compose.yaml:12 services.db.pid: …` */
export function showNote({ place, path, text }: Note): string {
  const where = [place, path].filter(Boolean).join(' ')
  return where === '' ? text : `${where}: ${text}`
}
