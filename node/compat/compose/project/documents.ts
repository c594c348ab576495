/** Reads Compose files into one tree of fields: variables are filled in, and `extends` and `include` are followed. */
import { existsSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { readTextFile } from '../../../base/decode-text.ts'
import { UnreadableFile } from '../../shared/conversion.ts'
import { type Entries, type Field, notesIn } from '../../shared/field.ts'
import { readFields } from '../../shared/yaml-fields.ts'
import { readEnvFile } from './env-file.ts'
import { interpolate, type Variables } from './interpolate.ts'
import { merged, normalized, withoutReset } from './merge.ts'

/** 50,000 fields of 80 bytes each. */
const fileBytesMax = 4 * 1024 * 1024
/** Files that include or extend each other. A longer chain is a circle. */
const chainMax = 16

/** Returns the fields of a file as they are written. Their relative paths begin in `directory`. */
export type Parse = (file: string, directory: string) => Field

/** Parses each file once, since a project needs it several times. `texts` has those that are not on the disk. */
export function parserOf(texts: ReadonlyMap<string, string>): Parse {
  const parsed = new Map<string, Field>()
  return (file, directory) => {
    const key = `${directory}\0${file}`
    const source = () => ({ text: texts.get(file) ?? readText(file), file: shown(file), directory })
    if (!parsed.has(key)) parsed.set(key, readFields(source()))
    return parsed.get(key)!
  }
}

export interface Sources {
  /** Absolute paths. Later files are laid over earlier ones. */
  readonly files: readonly string[]
  /** Where their relative paths begin. */
  readonly directory: string
  readonly variables: Variables
  readonly parse: Parse
}

/** Throws an UnreadableFile if a file is missing or no YAML. What is wrong with single fields is noted on them. */
export function readDocuments(sources: Sources, chain = 0): Field {
  if (chain > chainMax) throw new UnreadableFile(`${shown(sources.files[0]!)} includes itself`)
  const documents = sources.files.map((file) => {
    const document = readDocument(file, sources)
    const services = mapServices(document, (service) => extended(service, document, sources, 0))
    return withIncluded(services, sources, chain)
  })
  return withoutReset(documents.reduce((base, over) => merged(base, over, [])))
}

export function readText(file: string): string {
  try {
    return readTextFile(file, fileBytesMax)
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    throw new UnreadableFile(
      `${shown(file)} ${code === 'ENOENT' ? 'does not exist' : `cannot be read: ${message}`}`,
    )
  }
}

/** The name of a file in messages. */
export function shown(file: string): string {
  const near = relative(process.cwd(), file)
  return near.startsWith('..') ? file : near
}

/** The absolute path that a text in this field means. */
export function pathIn({ origin }: Field, written: string): string {
  return resolve(origin.directory, written.replace(/^~(?=\/|$)/, homedir()))
}

/** Adds the variables of the files to those that are given, which win. Without files, `.env` is read if it is there. */
export function withEnvFiles(
  given: Variables,
  files: readonly string[],
  directory: string,
  onUnset?: (message: string) => void,
): Variables {
  const usual = join(directory, '.env')
  const isUsual = files.length === 0 && existsSync(usual) && statSync(usual).isFile()
  let known = given
  for (const file of isUsual ? [usual] : files) {
    const found = readEnvFile(shown(file), readText(file), known, onUnset)
    known = new Map([...known, ...found, ...given])
  }
  return known
}

export function readDocument(file: string, { directory, variables, parse }: Sources): Field {
  const document = interpolated(parse(file, directory), variables)
  if (!document.isMap)
    throw new UnreadableFile(`${shown(file)} is not a Compose file: it has no fields`)
  return mapServices(document, normalized)
}

/** Returns a copy, in whose texts the variables are filled in. */
function interpolated(field: Field, variables: Variables): Field {
  const { value } = field
  const inner = (each: Field) => interpolated(each, variables)
  if (value === null) return field.copy()
  if (Array.isArray(value)) return field.with(value.map(inner))
  if (typeof value !== 'string')
    return field.with(new Map([...(value as Entries)].map(([key, each]) => [key, inner(each)])))
  const { text, unset, problem } = interpolate(value, variables)
  const filled = field.with(text)
  for (const name of unset) filled.remark(`The variable ${name} is not set, so it is left empty.`)
  if (problem !== undefined) filled.remark(problem, true)
  return filled
}

function mapServices(document: Field, change: (service: Field) => Field): Field {
  const services = document.get('services')
  if (services === undefined) return document
  const changed = [...services.entries()].map(([name, each]) => [name, change(each)] as const)
  return document.with(new Map(document.entries()).set('services', services.with(new Map(changed))))
}

function without(field: Field, name: string): Field {
  const rest = field.with(new Map([...field.entries()].filter(([key]) => key !== name)))
  rest.notes.push(...notesIn(field.get(name)!))
  return rest
}

function extended(service: Field, document: Field, sources: Sources, chain: number): Field {
  const wish = service.isMap ? service.get('extends') : undefined
  if (wish === undefined) return service
  const name = (wish.isMap ? wish.get('service') : wish)?.text() ?? ''
  const written = wish.isMap ? wish.get('file')?.text() : undefined
  const file = written === undefined ? undefined : pathIn(wish, written)
  const other = file ? readDocument(file, { ...sources, directory: dirname(file) }) : document
  const base = other.get('services', name)
  if (base === undefined) wish.refuse(`There is no service ${name} in ${other.origin.file}.`)
  else if (chain > chainMax) wish.refuse('These services extend each other in a cycle.')
  const own = without(service, 'extends')
  if (base === undefined || chain > chainMax) return own
  const whole = merged(extended(base, other, sources, chain + 1).copy(), own, ['services', name])
  const result = own.with(whole.value)
  result.notes.splice(0, Infinity, ...whole.notes)
  return result
}

/** An included file is a project of its own, with its own directory and its own `.env`. */
function withIncluded(document: Field, sources: Sources, chain: number): Field {
  const wishes = document.get('include')
  if (wishes === undefined) return document
  const included = wishes.items().map((wish) => {
    const paths = (field: Field | undefined) =>
      field?.texts().map((each) => pathIn(wish, each)) ?? []
    const option = (name: string) => paths(wish.isMap ? wish.get(name) : undefined)
    const files = wish.isMap ? option('path') : paths(wish)
    if (files.length === 0)
      throw new UnreadableFile(`${document.origin.file}: include needs a path`)
    const [directory = dirname(files[0]!)] = option('project_directory')
    const variables = withEnvFiles(sources.variables, option('env_file'), directory)
    const other = readDocuments({ ...sources, files, directory, variables }, chain + 1)
    const entries: Entries = new Map([...other.entries()].filter(([key]) => key !== 'name'))
    return other.with(entries)
  })
  return [...included, without(document, 'include')].reduce((base, over) => merged(base, over, []))
}
