/** Reads the `NAME=value` lines of a file with `env: true`. Quotes and comments work as in Nomad. */
import { stringOf } from '../../../protocol/records/template/scan.ts'
import { RuntimeFailure, type TextFile } from './runtime.ts'

const assignment = /^(?:export\s+)?([A-Za-z_][\w./-]*)\s*=\s*/
/** A part in double quotes, one in single quotes, one without, or a comment. */
const part = /"(?:\\.|[^"\\])*"|'[^']*'|[^"'#]+|#.*/gy

/** Throws a RuntimeFailure that names the line, and does not quote it. */
export function readEnvLines({ path, text }: TextFile): [name: string, value: string][] {
  return text.split('\n').flatMap((written, i) => {
    const line = written.trim()
    if (line === '' || line.startsWith('#')) return []
    const [start = '', name] = assignment.exec(line) ?? []
    const value = name === undefined ? undefined : readValue(line.slice(start.length))
    if (value !== undefined && !value.includes('\0')) return [[name!, value]]
    const message = `line ${i + 1} of ${path} must be NAME=value, with all quotes closed`
    throw new RuntimeFailure('text-refused', message, true)
  })
}

function readValue(written: string): string | undefined {
  const parts: readonly string[] = written.match(part) ?? []
  if (parts.join('') !== written) return undefined
  return parts
    .filter((each) => !each.startsWith('#'))
    .map((each, i, all) => {
      if (each.startsWith("'")) return each.slice(1, -1)
      return (
        stringOf(each.startsWith('"') ? each : '') ?? (i === all.length - 1 ? each.trimEnd() : each)
      )
    })
    .join('')
}
