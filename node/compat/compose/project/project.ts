/** Finds the Compose files of a directory, and decides what the project is called and which services are to run. */
import { existsSync } from 'node:fs'
import { basename, delimiter, dirname, join, resolve } from 'node:path'
import { UnreadableFile } from '../../shared/conversion.ts'
import type { Field } from '../../shared/field.ts'
import { parserOf, readDocument, readDocuments, type Sources, withEnvFiles } from './documents.ts'
import type { Variables } from './interpolate.ts'

/** What people say on the command line, as they would to Docker Compose. */
export interface ProjectOptions {
  /** Where the command runs. */
  readonly workingDirectory: string
  readonly environment: Variables
  readonly files?: readonly string[] | undefined
  /** The text of the file `-`. */
  readonly input?: string | undefined
  readonly name?: string | undefined
  readonly profiles?: readonly string[] | undefined
  readonly envFiles?: readonly string[] | undefined
  /** If any are named, only these services and those that they depend on are started. */
  readonly services?: readonly string[] | undefined
}

export interface Project {
  /** The name that Docker Compose would give the project. */
  readonly name: string
  /** The directory of its first file. */
  readonly directory: string
  readonly document: Field
  readonly variables: Variables
  /** The services that the profiles allow. */
  readonly enabled: readonly string[]
  /** The services that were asked for. */
  readonly wanted: readonly string[]
}

const usualFiles = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']

/** Throws an UnreadableFile if there is no file, or one cannot be read. */
export function loadProject(options: ProjectOptions): Project {
  const { workingDirectory, environment, input } = options
  const absolute = (paths: readonly string[] = []) =>
    paths.map((it) => resolve(workingDirectory, it))
  const envFiles = absolute(options.envFiles)
  const listed = () => withEnvFiles(environment, envFiles, workingDirectory).get('COMPOSE_FILE')
  const named = absolute(options.files?.length ? options.files : listed()?.split(delimiter))
  const files = named.length > 0 ? named : findFiles(workingDirectory)
  const directory = dirname(files[0]!)
  const parse = parserOf(new Map(input === undefined ? [] : [[absolute(['-'])[0]!, input]]))
  const warnings: string[] = []
  const variables = withEnvFiles(environment, envFiles, directory, (each) => warnings.push(each))
  const project = projectIn({ files, directory, variables, parse }, options)
  for (const warning of warnings) project.document.remark(warning)
  return project
}

/** Reads the files that were found. It throws like `loadProject`. */
export function projectIn(
  sources: Sources,
  options: Pick<ProjectOptions, 'name' | 'profiles' | 'services'>,
): Project {
  const { files, directory, variables: given } = sources
  const written = files.map((file) => readDocument(file, sources).get('name')?.text())
  const name = projectName(
    options.name ||
      given.get('COMPOSE_PROJECT_NAME') ||
      written.findLast(Boolean) ||
      basename(directory),
  )
  const variables = new Map(given).set('COMPOSE_PROJECT_NAME', name)
  const document = readDocuments({ ...sources, variables })
  const profiles = options.profiles ?? variables.get('COMPOSE_PROFILES')?.match(/[^\s,]+/g) ?? []
  const chosen = choose(document, profiles, options.services ?? [])
  return { name, directory, document, variables, ...chosen }
}

export function projectName(text: string): string {
  const name = text.toLowerCase().replace(/[^a-z0-9_-]/g, '')
  if (/[a-z0-9]/.test(name)) return name.replace(/^[_-]+/, '')
  throw new UnreadableFile(`${JSON.stringify(text)} cannot name a stack: give it a name with -p`)
}

/** Looks in the directory, and then in those above it. */
function findFiles(start: string): string[] {
  for (let directory = start; ; directory = dirname(directory)) {
    const first = (names: readonly string[]) =>
      names.map((name) => join(directory, name)).filter((file) => existsSync(file))
    const [main] = first(usualFiles)
    const overrides = first(usualFiles.map((name) => name.replace('.', '.override.')))
    if (main !== undefined) return [main, ...overrides.slice(0, 1)]
    if (directory === dirname(directory))
      throw new UnreadableFile(
        `there is no ${usualFiles[0]} or ${usualFiles[2]} in ${start} or above it: name a file with -f`,
      )
  }
}

/** A service that is asked for by name is enabled, and so are its profiles. */
function choose(document: Field, profiles: readonly string[], named: readonly string[]) {
  const services = document.copy().get('services')?.entries() ?? new Map<string, Field>()
  if (services.size === 0) throw new UnreadableFile(`${document.origin.file} has no services`)
  const unknown = named.find((name) => !services.has(name))
  if (unknown !== undefined)
    throw new UnreadableFile(
      `there is no service ${unknown}, only ${[...services.keys()].join(', ')}`,
    )
  const profilesOf = (name: string) => services.get(name)!.get('profiles')?.texts() ?? []
  const active = new Set([...profiles, ...named.flatMap(profilesOf)])
  const isEnabled = (own: readonly string[]) =>
    own.length === 0 || active.has('*') || own.some((each) => active.has(each))
  const enabled = [...services.keys()].filter((name) => isEnabled(profilesOf(name)))
  const wanted = new Set(named.length > 0 ? named : enabled)
  for (const name of wanted)
    for (const other of dependenciesOf(services.get(name)!).keys())
      if (enabled.includes(other)) wanted.add(other)
  return { enabled, wanted: [...wanted] }
}

/** Returns the services that this one waits for, each with the field that says so. A link is a dependency, too. */
export function dependenciesOf(service: Field): Map<string, Field> {
  const links = service.get('links')?.items() ?? []
  return new Map([
    ...links.map((link) => [link.text()?.split(':')[0] ?? '', link] as const),
    ...(service.get('depends_on')?.entries() ?? []),
  ])
}
