/** The environment of a service: its `env_file`s in their order, and over them its `environment`. */
import { existsSync } from 'node:fs'
import { UnreadableFile } from '../shared/conversion.ts'
import type { Field } from '../shared/field.ts'
import { pathIn, readText, shown } from './project/documents.ts'
import { readEnvFile, readRawEnvFile } from './project/env-file.ts'
import type { Variables } from './project/interpolate.ts'
import type { Service } from './stack.ts'

export function environmentOf({ field, stack }: Service): Variables {
  const { variables } = stack.project
  let found: Variables = new Map()
  for (const item of field.get('env_file')?.items() ?? [])
    found = new Map([...found, ...fromFile(item, new Map([...found, ...variables]))])
  const own = field.get('environment')
  // A name without a value takes away what a file has given it.
  const kept = [...found].filter(([name]) => !own?.entries().has(name))
  return new Map([...kept, ...valuesIn(own, variables)])
}

/** A name without a value has that of the project's variable, or is left out if there is none. */
export function valuesIn(field: Field | undefined, variables: Variables): Variables {
  const pairs = [...(field?.entries() ?? [])].flatMap(([name, each]) => {
    const value = each.text() ?? variables.get(name)
    return value === undefined ? [] : [[name, value] as const]
  })
  return new Map(pairs)
}

function fromFile(item: Field, known: Variables): Variables {
  const option = (name: string) => (item.isMap ? item.get(name) : undefined)
  const path = pathIn(item, (item.isMap ? item.get('path') : item)?.text() ?? '')
  const isRequired = option('required')?.flag() ?? true
  const isRaw = option('format')?.oneOf('raw') !== undefined
  if (!isRequired && !existsSync(path)) return new Map()
  const read = (text: string) =>
    isRaw
      ? readRawEnvFile(text)
      : readEnvFile(shown(path), text, known, (message) => item.remark(message))
  return fromText(item, path, read) ?? new Map()
}

/** Returns what `read` makes of a file that the field names. The field is refused if the file cannot be read. */
export function fromText<T>(field: Field, path: string, read: (text: string) => T): T | undefined {
  try {
    return read(readText(path))
  } catch (error) {
    if (!(error instanceof UnreadableFile)) throw error
    return field.refuse(`The file cannot be used: ${error.message}.`)
  }
}
