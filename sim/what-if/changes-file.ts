/** Reads what-ifs from a YAML or JSON file. It has the form of a request to `POST /v1/what-if`. */

import { type Change, whatIfSchema } from '../../protocol/contract/what-if.ts'
import { checkInput } from '../../protocol/input/normalize.ts'
import { problemOf } from '../base/file-problem.ts'
import { whatIfLimits as limits } from '../base/limits.ts'
import { contentOf, inputOf, parseYamlFile } from '../base/yaml-file.ts'

export function readChangesFile(file: string): readonly Change[] {
  const problem = problemOf(file)
  const parsed = parseYamlFile(contentOf(file, limits.jobFileBytes, problem), problem)
  const checked = checkInput(whatIfSchema, inputOf(parsed))
  if (!checked.ok) throw parsed.complaint(checked.issues[0]!)
  return checked.value.changes
}
