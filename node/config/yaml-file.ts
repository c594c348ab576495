/** Reads the files of settings: that of the agent, and those of its outlets, pools and logins. */
import { readFileSync } from 'node:fs'
import { LineCounter } from 'yaml'
import { check, type Schema } from '../../protocol/base/schema.ts'
import { parseWithoutStacks } from '../http/yaml.ts'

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
  const lineCounter = new LineCounter()
  const document = parseWithoutStacks(text, { lineCounter, prettyErrors: false, logLevel: 'error' })
  const [fault] = document.errors
  if (fault === undefined) return document.toJS() ?? {}
  const { line, col } = lineCounter.linePos(fault.pos[0])
  throw new Error(`${fault.message.split('\n')[0]} at line ${line}, column ${col}`)
}
