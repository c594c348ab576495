/** Says in which line of a YAML body each wrong field is, so that an editor can show it there. */

import type { Input } from '../../../protocol/input/normalize.ts'
import { RequestProblem } from '../problem.ts'
import { requireQuickYaml } from '../yaml.ts'
import { positionsIn } from './documents.ts'
import { parseYamlInput } from './text.ts'

/** What each request has sent, by request. */
const texts = new WeakMap<object, string>()

/** Parses the YAML of a request, and remembers the text for as long as the request goes on. */
export function parseYamlOf(request: object, text: string): Input {
  requireQuickYaml(text)
  texts.set(request, text)
  return parseYamlInput(text)
}

/** Adds the line and the column of each wrong field to a refusal, if the request came with YAML. */
export function withPositions<E>(error: E, request: object): E | RequestProblem {
  const text = texts.get(request)
  if (!(error instanceof RequestProblem) || text === undefined) return error
  const { code, message, cause, issues, copies, headers } = error
  if (issues === undefined || issues.every(({ line }) => line !== undefined)) return error
  const positionOf = positionsIn({ text, firstLine: 1, offset: 0 })
  const isInBody = ({ path }: { path: string }) => !path.startsWith('?')
  const placed = issues.map((issue) =>
    isInBody(issue) ? { ...issue, ...positionOf(issue.path) } : issue,
  )
  return new RequestProblem(code, message, { cause, issues: placed, copies, headers })
}
