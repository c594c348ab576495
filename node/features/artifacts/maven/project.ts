/**
 * The project file of a Maven package, with what it inherits from its parents and imports from others. Profiles are
 * left out, as they depend on the machine.
 */
import { getText } from '../sources/download.ts'
import { locateMaven } from '../sources/maven.ts'
import type { Machine } from '../sources/sources.ts'
import { childOf, type Element, InvalidXml, parseXml, textOf } from '../sources/xml.ts'

export interface Dependency {
  readonly group: string
  readonly artifact: string
  readonly type: string
  readonly classifier: string | undefined
  readonly version: string | undefined
  readonly scope: string | undefined
  readonly isOptional: boolean
  /** `GROUP:ARTIFACT`, where each may be `*`. */
  readonly exclusions: readonly string[]
}

export interface Project {
  readonly properties: ReadonlyMap<string, string>
  readonly dependencies: readonly Dependency[]
  /** What versions and scopes are if a dependency does not say, by `keyOf`. */
  readonly managed: ReadonlyMap<string, Dependency>
}

/** Two of the same key are versions of one thing. */
export function keyOf({ group, artifact, type, classifier }: Dependency): string {
  return [group, artifact, type, classifier ?? ''].join(':')
}

const depthMax = 32

export class Projects {
  readonly #machine: Machine
  readonly #files = new Map<string, Promise<Element>>()
  readonly #projects = new Map<string, Promise<Project>>()

  constructor(machine: Machine) {
    this.#machine = machine
  }

  /** `name` is GROUP:ARTIFACT:VERSION. */
  read(name: string, depth = 0): Promise<Project> {
    const known = this.#projects.get(name)
    if (known !== undefined) return known
    const project = this.#read(name, depth)
    this.#projects.set(name, project)
    return project
  }

  async #read(name: string, depth: number): Promise<Project> {
    if (depth > depthMax) throw new Error(`${name} is its own ancestor`)
    const lineage = await this.#lineageOf(name)
    const properties = propertiesOf(lineage, name)
    const fill = (text: string) => fillProperties(text, properties)
    const read = (element: Element, ...path: string[]) =>
      (childOf(element, ...path)?.children ?? []).map((each) => readDependency(each, fill))
    const dependencies = new Map(
      lineage.toReversed().flatMap((each) => read(each, 'dependencies').map((d) => [keyOf(d), d])),
    )
    const declared = lineage.flatMap((each) => read(each, 'dependencyManagement', 'dependencies'))
    const managed = new Map<string, Dependency>()
    const add = (each: Dependency) => managed.has(keyOf(each)) || managed.set(keyOf(each), each)
    for (const each of declared) if (each.scope !== 'import') add(each)
    for (const { group, artifact, version, scope } of declared) {
      if (scope !== 'import') continue
      const imported = await this.read(`${group}:${artifact}:${version}`, depth + 1)
      for (const each of imported.managed.values()) add(each)
    }
    return { properties, dependencies: [...dependencies.values()], managed }
  }

  /** The file itself first, then its parents. */
  async #lineageOf(name: string): Promise<Element[]> {
    const lineage = [await this.#file(name)]
    for (let parent = childOf(lineage[0], 'parent'); parent !== undefined;) {
      if (lineage.length > depthMax) throw new Error(`${name} is its own ancestor`)
      const names = ['groupId', 'artifactId', 'version'].map((part) => textOf(parent, part))
      const file = await this.#file(names.join(':'))
      lineage.push(file)
      parent = childOf(file, 'parent')
    }
    return lineage
  }

  #file(name: string): Promise<Element> {
    const known = this.#files.get(name)
    if (known !== undefined) return known
    const file = this.#download(name)
    this.#files.set(name, file)
    return file
  }

  async #download(name: string): Promise<Element> {
    const [group, artifact, version] = name.split(':')
    const location = await locateMaven(`${group}:${artifact}:pom:${version}`, this.#machine)
    const { text } = await getText(location, this.#machine.env)
    try {
      return parseXml(text)
    } catch (error) {
      if (!(error instanceof InvalidXml)) throw error
      throw new Error(`the POM of ${name} is not valid XML: ${error.message}`, { cause: error })
    }
  }
}

function propertiesOf(lineage: readonly Element[], name: string): Map<string, string> {
  const [group = '', artifact = '', version = ''] = name.split(':')
  const properties = new Map<string, string>()
  for (const file of lineage.toReversed())
    for (const { name, text } of childOf(file, 'properties')?.children ?? [])
      properties.set(name, text.trim())
  const own = { groupId: group, artifactId: artifact, version }
  const parent = childOf(lineage[0], 'parent')
  for (const [key, value] of Object.entries(own)) {
    for (const prefix of ['project.', 'pom.', '']) properties.set(prefix + key, value)
    properties.set(`project.parent.${key}`, textOf(parent, key) ?? value)
  }
  return properties
}

/** A version or a name has a few. Without a limit, 32 properties that each name the next twice would have 2^32. */
const fillsMax = 256
/** Nor is any of those so long. Each of the fills would copy a long value again. */
const valueMax = 1024

export function fillProperties(text: string, properties: ReadonlyMap<string, string>): string {
  let fills = 0
  const fill = (part: string): string =>
    part.replace(/\$\{([^${}]+)\}/g, (all, name: string) => {
      const value = properties.get(name)
      if (value === undefined || value.length > valueMax) return all
      return ++fills > fillsMax ? all : fill(value)
    })
  return fill(text)
}

function readDependency(element: Element, fill: (text: string) => string): Dependency {
  const read = (name: string, of = element) => {
    const text = textOf(of, name)
    return text === undefined ? undefined : fill(text)
  }
  return {
    group: read('groupId') ?? '',
    artifact: read('artifactId') ?? '',
    type: read('type') ?? 'jar',
    classifier: read('classifier'),
    version: read('version'),
    scope: read('scope'),
    isOptional: read('optional') === 'true',
    exclusions: (childOf(element, 'exclusions')?.children ?? []).map(
      (each) => `${read('groupId', each) ?? '*'}:${read('artifactId', each) ?? '*'}`,
    ),
  }
}
