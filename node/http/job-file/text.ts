/** Parses the text of a job or another request, in JSON or YAML. */
import { normalizeJob } from '../../../protocol/input/job.ts'
import type { GivenValues } from '../../../protocol/input/job-options.ts'
import type { Input } from '../../../protocol/input/normalize.ts'
import { depthMax } from '../../../protocol/input/yaml-faults.ts'
import type { YamlOptions } from '../../base/yaml.ts'
import { parseJson, parseJsonAsTexts } from '../json.ts'
import { RequestProblem } from '../problem.ts'
import { parseYaml, readYaml } from '../yaml.ts'
import { splitDocuments } from './documents.ts'
import { refuseHcl, refuseOtherFormats } from './other-formats.ts'

export function parseJsonInput(text: string): Input {
  const value = parseJson(text, depthMax)
  refuseOtherFormats(value)
  return { value, asTexts: () => parseJsonAsTexts(text) }
}

export function parseYamlInput(text: string, options: YamlOptions = {}): Input {
  refuseHcl(text)
  const input = parseOneDocument(text, { ...options, merge: true })
  refuseOtherFormats(input.value)
  return input
}

/** Returns the normalized job, or throws a problem that names the wrong fields. */
export function jobFrom(input: Input, given?: GivenValues): unknown {
  const job = normalizeJob(input, given)
  if (job.ok) return job.value
  throw new RequestProblem('invalid', 'the job is not valid', { issues: job.issues })
}

function parseOneDocument(text: string, options: YamlOptions): Input {
  try {
    return readYaml(text, options)
  } catch (error) {
    // A Kubernetes manifest often has several documents. That there are several is not what its author has to know.
    const [first, second] = splitDocuments(text)
    if (first && second) refuseOtherFormats(parseYaml(first.text, options))
    throw error
  }
}
