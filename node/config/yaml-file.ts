/** Reads the files of settings: that of the agent, and those of its outlets, pools and logins. */
import { readFileSync } from 'node:fs'
import { LineCounter } from 'yaml'
import { parseWithoutStacks } from '../http/yaml.ts'

/**
 * Returns `{}` for an empty file. Throws what `refuse` makes of the first fault. That names the place and does not
 * show the line, which may have a secret in it.
 */
export function readYamlFile(file: string, refuse: (why: string) => Error): unknown {
  try {
    const lineCounter = new LineCounter()
    const options = { lineCounter, prettyErrors: false, logLevel: 'error' } as const
    const document = parseWithoutStacks(readFileSync(file, 'utf8'), options)
    const [fault] = document.errors
    if (fault === undefined) return document.toJS() ?? {}
    const { line, col } = lineCounter.linePos(fault.pos[0])
    throw new Error(`${fault.message.split('\n')[0]} at line ${line}, column ${col}`)
  } catch (error) {
    throw refuse((error as Error).message)
  }
}
