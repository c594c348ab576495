/** Files of Maven repositories. Mirrors and their credentials come from the `settings.xml` of this machine. */
import { join } from 'node:path'
import type { Location } from './download.ts'
import { asDirectory, fillVariables, readSettings } from './settings-files.ts'
import type { Machine } from './sources.ts'
import { childOf, type Element, parseXml } from './xml.ts'

const central = 'https://repo.maven.apache.org/maven2/'

/** Maven has other names for some jars. */
const packagedAsJar = ['test-jar', 'bundle', 'maven-plugin']

/** GROUP:ARTIFACT[:PACKAGING[:CLASSIFIER]]:VERSION, as Maven prints it. */
export function locateMaven(coordinates: string, machine: Machine): Location {
  const parts = coordinates.split(':')
  const [group = '', artifact = '', packaging = 'jar', classifier] = parts.slice(0, -1)
  const version = parts.at(-1)!
  const name = [artifact, version, ...(classifier === undefined ? [] : [classifier])].join('-')
  const extension = packagedAsJar.includes(packaging) ? 'jar' : packaging
  const path = [...group.split('.'), artifact, version, `${name}.${extension}`]
  const { url, headers } = mirrorOfCentral(machine) ?? { url: central }
  const file = asDirectory(url) + path.map(encodeURIComponent).join('/')
  return { url: file, ...(headers && { headers }) }
}

/** The settings of the user come before those of the machine. */
function mirrorOfCentral({ env, home }: Machine): Location | undefined {
  const installed = env.MAVEN_HOME && join(env.MAVEN_HOME, 'conf/settings.xml')
  const files = readSettings(join(home, '.m2/settings.xml'), installed, '/etc/maven/settings.xml')
  return mirrorIn(files, env)
}

/** `files` are texts of `settings.xml`. A mirror may have its password in another one of them. */
export function mirrorIn(files: readonly string[], env: Machine['env']): Location | undefined {
  const settings = files.map(parseXml)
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

function isForCentral(mirrorOf = ''): boolean {
  const patterns = mirrorOf.split(',').map((each) => each.trim())
  return (
    !patterns.includes('!central') &&
    patterns.some((pattern) => ['*', 'external:*', 'central'].includes(pattern))
  )
}
