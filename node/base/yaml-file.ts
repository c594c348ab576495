/** Reads the files of settings: that of the agent, and those of its outlets, pools and logins. */

import type { Schema } from '../../protocol/base/schema.ts'
import { checkInput, type Input } from '../../protocol/input/normalize.ts'
import { decodeText, EncodingError } from '../../protocol/input/text.ts'
import { requireBounded } from '../../protocol/input/yaml-faults.ts'
import { readFileUpTo } from './decode-text.ts'
import { parseYamlDocument, withPosition, withTexts } from './yaml.ts'

const fileBytesMax = 1024 * 1024

type Refuse = (why: string) => Error

/** Throws what `refuse` makes of the first fault of the YAML, or of all that does not fit the schema. */
export function readCheckedFile<T>(file: string, schema: Schema<T>, refuse: Refuse): T {
  const checked = checkInput(schema, readYamlFile(file, refuse))
  if (checked.ok) return checked.value
  throw refuse(checked.issues.map(({ path, message }) => `${path} ${message}`).join('; '))
}

/** Returns `{}` for an empty file. Throws what `refuse` makes of the first fault. */
export function readYamlFile(file: string, refuse: Refuse): Input {
  try {
    return decodeSettings(readFileUpTo(file, fileBytesMax))
  } catch (error) {
    throw refuse((error as Error).message)
  }
}

/** A comment in another encoding changes no setting, and must not stop an agent after its upgrade. */
function decodeSettings(bytes: Buffer): Input {
  try {
    return parseSettings(decodeText(bytes))
  } catch (error) {
    if (!(error instanceof EncodingError) || bytes.includes(0)) throw error
    const input = parseSettings(bytes.toString())
    if (JSON.stringify(input.value).includes('\ufffd')) throw error
    return input
  }
}

/** Its error names the place and does not show the line, which may have a secret in it. */
export function parseSettings(text: string): Input {
  const { document, fault, positionAt } = parseYamlDocument(text, { merge: true })
  if (fault !== undefined) throw new Error(withPosition(fault.message, positionAt(fault.offset)))
  return { value: requireBounded(document.toJS()) ?? {}, asTexts: () => withTexts(document).toJS() }
}
