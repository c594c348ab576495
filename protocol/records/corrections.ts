/** The writes that a node has copied with earlier stamps. See replication/corrections.ts. */
import { limits } from '../base/limits.ts'
import { dictionary, type Infer, list, natural, object, text } from '../base/schema.ts'
import type { Moved } from './moved-times.ts'

const writeSchema = object({
  author: text({ min: 1, max: limits.memberIdLength }),
  counter: natural,
  stamp: natural,
})

const correctionSchema = object({
  key: text({ min: 1, max: limits.keyLength }),
  original: writeSchema,
  copy: writeSchema,
})

export const correctionsSchema = object(
  {
    writes: list(correctionSchema, limits.correctionsPerRecord),
    /** For each author, the counters that it has used in the wrong time. A node on an old disk uses lower ones. */
    counters: dictionary(object({ from: natural, to: natural }), limits.correctedAuthors),
  },
  { keepUnknown: true },
)

export type Correction = Infer<typeof correctionSchema>
export type CorrectionsBody = Infer<typeof correctionsSchema>

export function moveCorrectionTimes(body: CorrectionsBody, moved: Moved): CorrectionsBody {
  const writes = body.writes.map((each) => ({
    ...each,
    copy: { ...each.copy, stamp: moved(each.copy.stamp) },
  }))
  return { ...body, writes }
}
