/** Reads and writes scenario files. What is wrong with one is told with its line. */

import { stringify } from 'yaml'
import { checkInput } from '../../protocol/input/normalize.ts'
import { FileProblem } from '../base/file-problem.ts'
import { scenarioLimits as limits } from '../base/limits.ts'
import {
  contentOf,
  inputOf,
  type ProblemAt,
  parseYamlFile,
  type YamlFile,
} from '../base/yaml-file.ts'
import { inconsistencies } from './consistency.ts'
import { type Scenario, scenarioSchema } from './shape.ts'

export class ScenarioProblem extends FileProblem {
  constructor(file: string, line: number | undefined, reason: string) {
    super(file, reason, line)
    this.name = 'ScenarioProblem'
  }
}

/** Applies the command line's options to a scenario. This comes before the check, which then also covers them. */
export type Overrides = (scenario: Scenario) => Scenario

export function readScenarioFile(file: string, override: Overrides = (same) => same): Scenario {
  return parseScenario(contentOf(file, limits.fileBytes, problemOf(file)), file, override)
}

export function parseScenario(
  content: string,
  file: string,
  override: Overrides = (same) => same,
): Scenario {
  return scenarioIn(parseYamlFile(content, problemOf(file)), override)
}

export function scenarioIn(file: YamlFile, override: Overrides): Scenario {
  const { complaint } = file
  const checked = checkInput(scenarioSchema, inputOf(file))
  if (!checked.ok) throw joined(checked.issues.slice(0, shownIssuesMax).map(complaint))
  const scenario = override(checked.value)
  const wrong = inconsistencies(scenario)[0]
  if (wrong !== undefined) throw complaint(wrong)
  return scenario
}

const shownIssuesMax = 10

/** Returns the first error, with one line for each. */
function joined(errors: readonly Error[]): Error {
  return Object.assign(errors[0]!, { message: errors.map(({ message }) => message).join('\n') })
}

/** Writes the scenario as YAML, without a seed. Reading it again gives the same scenario. */
export function writeScenario(scenario: Scenario & { readonly seed?: number }): string {
  const { seed: _, ...written } = scenario
  return stringify(written, { lineWidth: 100, aliasDuplicateObjects: false })
}

function problemOf(file: string): ProblemAt {
  return (line, reason) => new ScenarioProblem(file, line, reason)
}
