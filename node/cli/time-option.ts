/** Reads an option that is a time, or how long ago it was. */
import { InvalidArgumentError } from 'commander'
import { isoTime, readDuration, time } from '../http/time-parameter.ts'

/** A time without a zone is one of this machine. */
export function readTime(text: string): string {
  if (readDuration(text) !== undefined) return text
  const at = new Date(`${isoTime(text)}`.replace(/^[^T]*$/, '$&T00:00'))
  if (Number.isNaN(at.getTime())) throw new InvalidArgumentError(`${time('').hint}.`)
  return at.toISOString()
}
