/** An error about a file that a person gave. Each mistake is shown as `FILE:LINE: REASON`, without a stack. */
import type { ProblemAt } from './yaml-file.ts'

export class FileProblem extends Error {
  readonly file: string
  readonly reason: string

  constructor(file: string, reason: string, line?: number) {
    super(line === undefined ? `${file}: ${reason}` : `${file}:${line}: ${reason}`)
    this.name = 'FileProblem'
    this.file = file
    this.reason = reason
  }
}

export function problemOf(file: string): ProblemAt {
  return (line, reason) => new FileProblem(file, reason, line)
}
