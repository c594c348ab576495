/** Finds the mirror of Maven Central, and its credentials, in the `settings.xml` files of this machine. */
import { join } from 'node:path'
import type { Location } from './download.ts'
import { ArtifactFailure } from './failure.ts'
import { fillVariables, readSettings } from './settings-files.ts'
import type { Machine } from './sources.ts'
import { childOf, type Element, InvalidXml, parseXml } from './xml.ts'

/** The settings of the user come before those of the machine. */
export function mirrorOfCentral({ env, home }: Machine): Location | undefined {
  const installed = env.MAVEN_HOME && join(env.MAVEN_HOME, 'conf/settings.xml')
  const files = readSettings(join(home, '.m2/settings.xml'), installed, '/etc/maven/settings.xml')
  return mirrorIn(files, env)
}

/** `files` are texts of `settings.xml`. A mirror may have its password in another one of them. */
export function mirrorIn(files: readonly string[], env: Machine['env']): Location | undefined {
  const settings = files.filter((text) => text.trim() !== '').map(parseSettings)
  const all = (list: string) => settings.flatMap((each) => childOf(each, list)?.children ?? [])
  const field = (element: Element | undefined, name: string) => {
    const found = childOf(element, name)
    return found && fillVariables(found.text.trim(), env)
  }
  const mirror = all('mirrors').find((each) => isForCentral(field(each, 'mirrorOf')))
  const url = field(mirror, 'url')
  if (url === undefined) return undefined
  const id = field(mirror, 'id')
  const server = all('servers').find((each) => field(each, 'id') === id)
  const [name, password] = [field(server, 'username'), field(server, 'password')]
  if (name === undefined || password === undefined) return { url }
  const credentials = Buffer.from(`${name}:${password}`).toString('base64')
  return { url, headers: { authorization: `Basic ${credentials}` } }
}

/** To skip a damaged file would bypass the mirror that it names. */
function parseSettings(text: string): Element {
  try {
    return parseXml(text)
  } catch (error) {
    if (!(error instanceof InvalidXml)) throw error
    const message = `a Maven settings.xml on this machine is not valid XML: ${error.message}`
    throw new ArtifactFailure('artifact-unreachable', message, error)
  }
}

function isForCentral(mirrorOf = ''): boolean {
  const patterns = mirrorOf.split(',').map((each) => each.trim())
  return (
    !patterns.includes('!central') &&
    patterns.some((pattern) => ['*', 'external:*', 'central'].includes(pattern))
  )
}
