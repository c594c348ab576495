/** Packages of conda channels. The server comes from the `channel_alias` of this machine's conda, if it has one. */
import { join } from 'node:path'
import type { Location } from './download.ts'
import { asDirectory, readSettings } from './settings-files.ts'
import type { Machine } from './sources.ts'

const publicServer = 'https://conda.anaconda.org/'

/** CHANNEL/PLATFORM/FILE, as in the lists of conda. */
export function locateConda(coordinates: string, { env, home }: Machine): Location {
  const files = [env.CONDARC, join(home, '.condarc'), join(home, '.mambarc'), '/etc/conda/.condarc']
  const alias = readSettings(...files)
    .map(aliasIn)
    .find(Boolean)
  const server = asDirectory(env.CONDA_CHANNEL_ALIAS ?? alias ?? publicServer)
  return { url: server + coordinates.split('/').map(encodeURIComponent).join('/') }
}

export function aliasIn(settings: string): string | undefined {
  return /^channel_alias:\s*['"]?([^\s'"#]+)/m.exec(settings)?.[1]
}
