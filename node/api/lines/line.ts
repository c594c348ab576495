/** A line that an instance of a job has written, as text and as JSON. */
import {
  type Infer,
  integer,
  literal,
  nullable,
  optional,
  text,
} from '../../../protocol/base/schema.ts'
import { objectShape } from '../../http/route.ts'

const name = text({ max: 256 })
const whole = integer(0, Number.MAX_SAFE_INTEGER)

export type Line = Readonly<Infer<typeof lineShape.schema>>

export const lineShape = objectShape('LogLine', {
  /** Unix time in milliseconds. null if it comes from an agent that is too old to know. */
  at: nullable(whole),
  allocation: name,
  /** The run that it belongs to, if somebody asked for those of a job that has only runs. */
  run: optional(name),
  slot: whole,
  node: name,
  task: name,
  /** A notice is not from the task. It says what is missing here. */
  stream: literal('stdout', 'stderr', 'notice'),
  /** Orders the lines of a stream, as text. It is empty for a notice, and if the agent is too old to know. */
  position: name,
  text: text({ max: 1_100_000 }),
})

/** Whether a task has written both to the same stream. */
export function isSameOrigin(a: Line, b: Line): boolean {
  return (
    a.allocation === b.allocation &&
    a.task === b.task &&
    a.stream === b.stream &&
    a.run === b.run &&
    a.slot === b.slot &&
    a.node === b.node
  )
}

/** What stands in front of each line, and tells the instances apart. */
const marks = ['run', 'slot', 'node', 'task'] as const
export type Mark = (typeof marks)[number]

/** Says with lines in JSON which of their fields a person needs to see. */
export const marksHeader = 'x-starling-marks'

export function readMarks(header: string | string[] | undefined): Mark[] {
  const named = new Set(String(header).split(' '))
  return marks.filter((mark) => named.has(mark))
}

export interface Form {
  readonly marks: readonly Mark[]
  readonly timestamps: boolean
  readonly paint?: (label: string) => string
}

export function toText(line: Line, { marks, timestamps, paint = String }: Form): string {
  const time = timestamps ? `${line.at === null ? noTime : isoTime(line.at)} ` : ''
  const names = marks.map((mark) => line[mark] ?? line.allocation)
  const label = `${time}${names.length === 0 ? '' : `${names.join(' ')}| `}`
  const text = line.stream === 'notice' ? `[${line.text}]` : line.text
  return `${label === '' ? '' : paint(label)}${text}\n`
}

const noTime = '-'.padEnd('2026-12-22T14:15:16.789Z'.length)

let [knownAt, knownIso] = [0, '']

/** Most lines come within the millisecond of the one before, or soon after. */
function isoTime(at: number): string {
  if (at !== knownAt) [knownAt, knownIso] = [at, new Date(at).toISOString()]
  return knownIso
}
