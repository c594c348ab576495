/** Files of Maven repositories. Mirrors and their credentials come from the `settings.xml` of this machine. */
import type { Location } from './download.ts'
import { asDirectory } from './settings-files.ts'
import type { Machine } from './sources.ts'

const central = 'https://repo.maven.apache.org/maven2/'

/** Maven has other names for some jars. */
const packagedAsJar = ['test-jar', 'bundle', 'maven-plugin']

export async function locateMaven(coordinates: string, machine: Machine): Promise<Location> {
  const { mirrorOfCentral } = await import('./maven-settings.ts')
  const { url, headers } = mirrorOfCentral(machine) ?? { url: central }
  return { url: asDirectory(url) + mavenPath(coordinates), ...(headers && { headers }) }
}

/** The path within a repository of GROUP:ARTIFACT[:PACKAGING[:CLASSIFIER]]:VERSION, as Maven prints it. */
export function mavenPath(coordinates: string): string {
  const parts = coordinates.split(':')
  const [group = '', artifact = '', packaging = 'jar', classifier] = parts.slice(0, -1)
  const version = parts.at(-1)!
  const name = [artifact, version, ...(classifier === undefined ? [] : [classifier])].join('-')
  const extension = packagedAsJar.includes(packaging) ? 'jar' : packaging
  const path = [...group.split('.'), artifact, version, `${name}.${extension}`]
  return path.map(encodeURIComponent).join('/')
}
