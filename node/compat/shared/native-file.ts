/** Writes what a door has made as a job file, with its notes as comments before each job. */
import { check } from '../../../protocol/base/schema.ts'
import { jobSchema } from '../../../protocol/records/job/job.ts'
import { jobFileOf, yamlOf } from '../../http/job-file/written.ts'
import { type Conversion, type ConvertedJob, type Note, showNote } from './conversion.ts'

const lineMax = 116

export function nativeFile({ jobs, notes }: Conversion): string {
  const documents = jobs.map((each) => commentsOf(each.notes) + textOf(each.job))
  return [commentsOf(notes), documents.join('---\n')].filter(Boolean).join('\n')
}

/** A job that is not valid is written all the same, so that somebody can mend it. */
function textOf(job: ConvertedJob['job']): string {
  const read = check(jobSchema, JSON.parse(JSON.stringify(job)))
  return read.ok ? jobFileOf(read.value) : yamlOf(job)
}

function commentsOf(notes: readonly Note[]): string {
  const texts = notes.map((note) => `${note.isRefusal ? 'CHANGE THIS: ' : ''}${showNote(note)}`)
  return [...new Set(texts)].map(commentOf).join('')
}

/** A note may quote the file, so no line break in it may end the comment. */
function commentOf(text: string): string {
  const lines = ['#']
  for (const word of text.split(/[\s\x85]+/)) {
    if (lines.at(-1)!.length + word.length >= lineMax) lines.push('#  ')
    lines[lines.length - 1] += ` ${word}`
  }
  return `${lines.join('\n')}\n`
}
