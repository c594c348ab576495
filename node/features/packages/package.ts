/**
 * A package: a YAML file with options, from which jobs are made. Its values are filled in as data. They are never put
 * into a text that is parsed afterwards, so no value can change what the package is.
 */

import { limits } from '../../../protocol/base/limits.ts'
import {
  anything,
  check,
  dictionary,
  type Infer,
  isPlainObject,
  list,
  literal,
  object,
  optional,
  refine,
  type Schema,
  text,
  withDefault,
} from '../../../protocol/base/schema.ts'
import { type OptionValue, optionBounds, valueProblem } from '../../../protocol/input/option.ts'
import { digestSchema, sourceSchema } from '../../../protocol/records/job/artifact.ts'
import { parseYaml } from '../../http/yaml.ts'

const sentence = text({ min: 1, max: 1000 })
const nameOfOption = /^[a-z][A-Za-z0-9]{0,31}$/
const value = anything()

export const optionShape = object({
  description: sentence,
  type: literal('integer', 'text', 'boolean'),
  default: value,
  ...optionBounds,
  /** For texts: a regular expression that has to match the whole value. */
  pattern: optional(text({ min: 1, max: 200 })),
  /** With this, no upgrade may change the option. It says what to do instead. */
  fixed: optional(sentence),
  /** Another option. Whoever gives this one a value other than 0, false or an empty text has to give that one, too. */
  needs: optional(text({ min: 1, max: 32 })),
})

const optionSchema = refine(optionShape, (option, path, complain) => {
  const problem = valueProblem(option, option.default)
  if (problem !== undefined) complain(`${path}.default`, problem)
})

const versionName = text({ min: 1, max: 40 })

const versionSchema = object({
  version: versionName,
  /** The installed versions that a rolling update may replace with this one. */
  from: withDefault(list(versionName, 64), []),
  artifacts: withDefault(list(value, limits.artifactsPerTask), []),
  /** Such as `linux/arm64`. The jobs then run only on nodes of this platform. */
  platform: optional(text({ max: 64, pattern: /^\w+\/\w+$/, hint: 'must be like linux/arm64' })),
  /** Files that take the place of others in the jobs. `replaces` is the source of the other file. */
  substitutes: optional(
    list(
      object({ replaces: sourceSchema, source: sourceSchema, sha256: digestSchema }),
      limits.artifactsPerTask,
    ),
  ),
})

/** A text, or `{ if: OPTION, then: TEXT }`. */
function conditional(plain: Schema<string>): Schema<unknown> {
  // biome-ignore lint/suspicious/noThenProperty: the package format has this field
  const item = object({ if: text({ min: 1, max: 32 }), then: plain })
  return {
    json: { anyOf: [plain.json, item.json] },
    read: (given, path, issues) => (isPlainObject(given) ? item : plain).read(given, path, issues),
  }
}

const note = text({ min: 1, max: 4000 })
const notes = list(conditional(note), 32, 1)

const readySchema: Schema<unknown> = {
  json: { anyOf: [note.json, notes.json] },
  read: (given, path, issues) => (Array.isArray(given) ? notes : note).read(given, path, issues),
}

const packageShape = object({
  package: text({ min: 1, max: 63, pattern: /^[a-z][a-z0-9-]*$/, hint: 'must be a DNS label' }),
  version: text({ min: 1, max: 63 }),
  description: sentence,
  licence: optional(text({ max: 200 })),
  options: withDefault(dictionary(optionSchema, 64, nameOfOption), {}),
  /** See versions.ts. */
  versions: optional(list(versionSchema, 64, 1)),
  /** What is computed from the options, see values.ts. */
  values: withDefault(dictionary(value, 64, nameOfOption), {}),
  /** Secrets with a random value that are set before the jobs, unless they are there. */
  secrets: withDefault(list(conditional(text({ min: 1, max: 200 })), 16), []),
  jobs: list(value, 32, 1),
  /** What a person reads once all of it is up. */
  ready: optional(readySchema),
})

const packageSchema = refine(packageShape, ({ versions, options }, _, complain) => {
  if (versions === undefined) return
  const names = new Set<unknown>(versions.map(({ version }) => version))
  if (names.size < versions.length) complain('versions', 'must not have a version twice')
  if (!names.has(options.version?.default))
    complain('options.version', 'must be a text option whose default is among the versions')
})

export type Package = Infer<typeof packageSchema>
export type ProgramVersion = Infer<typeof versionSchema>
export type PackageOption = Infer<typeof optionSchema>
export type { OptionValue }

/** What is wrong with a package, or with what somebody has asked of it. */
export class PackageFailure extends Error {
  override name = 'PackageFailure'
}

export function readPackage(source: string, written: string): Package {
  return checkPackage(source, yamlOf(source, written))
}

export function checkPackage(source: string, given: unknown): Package {
  const checked = check(packageSchema, given)
  if (checked.ok) return checked.value
  const issues = checked.issues.map(({ path, message }) => `${path} ${message}`)
  throw new PackageFailure(`${source} is not a valid package: ${issues.slice(0, 5).join('; ')}`)
}

export function yamlOf(source: string, written: string): unknown {
  try {
    return parseYaml(written, { merge: true })
  } catch (error) {
    throw new PackageFailure(`${source} is not a valid package: ${(error as Error).message}`)
  }
}
