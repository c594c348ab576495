/**
 * Finds out where a source is: a URL, a file in HDFS, or a package of a registry. Each node uses the registries that
 * its own Maven, pip, npm and conda use, so a mirror that they know is used here as well.
 */
import { homedir } from 'node:os'
import { locateConda } from './conda.ts'
import type { Environment, Location } from './download.ts'
import { type FindService, locateHdfs } from './hdfs.ts'
import { locateMaven, mavenPath } from './maven.ts'
import { locateNpm } from './npm.ts'
import { locatePypi } from './pypi.ts'

/** Where the settings of other programs are found. */
export interface Machine {
  readonly env: Environment
  readonly home: string
  /** Only sources within the cluster need it. */
  readonly findService?: FindService
}

export const thisMachine: Machine = { env: process.env, home: homedir() }

/** `sha256` chooses among the files of a release. Undefined for the one that fits this machine. */
export async function locate(
  source: string,
  sha256: string | undefined,
  machine = thisMachine,
): Promise<Location> {
  const [, kind, coordinates = ''] = /^(maven|pypi|npm|conda|hdfs):(.*)$/.exec(source) ?? []
  if (kind === 'maven') return await locateMaven(coordinates, machine)
  if (kind === 'npm') return locateNpm(coordinates, machine)
  if (kind === 'conda') return locateConda(coordinates, machine)
  if (kind === 'pypi') return await locatePypi(coordinates, sha256, machine)
  if (kind === 'hdfs') return await locateHdfs(source, machine.findService)
  return { url: source }
}

/** The name of the file, as far as the source tells. */
export function fileNameOf(source: string): string {
  const [, kind, coordinates = ''] = /^(maven|pypi|npm|conda|hdfs):(.*)$/.exec(source) ?? []
  if (kind === 'maven') return mavenPath(coordinates).split('/').at(-1)!
  if (kind === 'pypi') return `${coordinates.replace('==', '-')}.whl`
  if (kind === 'npm') return `${coordinates.replace(/^@/, '').replace(/[/@]/g, '-')}.tgz`
  if (kind === 'conda' || kind === 'hdfs') return coordinates.split('/').at(-1)!
  return new URL(source).pathname.split('/').at(-1) || 'download'
}
