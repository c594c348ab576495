/** Parses the text of a job, in JSON or YAML. In the `env` of a task, numbers and booleans become texts as written. */
import { keepVariablesAsWritten } from '../../../protocol/records/job/variable.ts'
import type { YamlOptions } from '../../base/yaml.ts'
import { parseJson, parseJsonAsTexts } from '../json.ts'
import { parseYaml, type ReadYaml, readYaml } from '../yaml.ts'
import { splitDocuments } from './documents.ts'
import { refuseHcl, refuseOtherFormats } from './other-formats.ts'

export function parseJsonJob(text: string): unknown {
  const job = parseJson(text)
  refuseOtherFormats(job)
  keepVariablesAsWritten(job, () => parseJsonAsTexts(text))
  return job
}

export function parseYamlJob(text: string, options: YamlOptions = {}): unknown {
  refuseHcl(text)
  const { value: job, asTexts } = parseOneJob(text, options)
  refuseOtherFormats(job)
  keepVariablesAsWritten(job, asTexts)
  return job
}

function parseOneJob(text: string, options: YamlOptions): ReadYaml {
  try {
    return readYaml(text, options)
  } catch (error) {
    // A Kubernetes manifest often has several documents. That there are several is not what its author has to know.
    const [first, second] = splitDocuments(text)
    if (first && second) refuseOtherFormats(parseYaml(first.text, options))
    throw error
  }
}
