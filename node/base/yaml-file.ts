/** Reads the files of settings: that of the agent, and those of its outlets, pools and logins. */
import { readFileSync } from 'node:fs'
import { check, type Schema } from '../../protocol/base/schema.ts'
import { parseYamlDocument, withPosition } from './yaml.ts'

type Refuse = (why: string) => Error

/** Throws what `refuse` makes of the first fault of the YAML, or of all that does not fit the schema. */
export function readCheckedFile<T>(file: string, schema: Schema<T>, refuse: Refuse): T {
  const checked = check(schema, readYamlFile(file, refuse))
  if (checked.ok) return checked.value
  throw refuse(checked.issues.map(({ path, message }) => `${path} ${message}`).join('; '))
}

/** Returns `{}` for an empty file. Throws what `refuse` makes of the first fault. */
export function readYamlFile(file: string, refuse: Refuse): unknown {
  try {
    return parseSettings(readFileSync(file, 'utf8'))
  } catch (error) {
    throw refuse((error as Error).message)
  }
}

/** Its error names the place and does not show the line, which may have a secret in it. */
export function parseSettings(text: string): unknown {
  const { document, fault, positionAt } = parseYamlDocument(text)
  if (fault !== undefined) throw new Error(withPosition(fault.message, positionAt(fault.offset)))
  return document.toJS() ?? {}
}
