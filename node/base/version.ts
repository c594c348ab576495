/** This says which version this program is, by its package.json, and how it was started. */
import { readFileSync } from 'node:fs'

const file = new URL('../../package.json', import.meta.url)

export const version: string = (JSON.parse(readFileSync(file, 'utf8')) as { version: string })
  .version

/** Only the systemd unit of a release sets this variable. */
export const isInstalled = process.env.STARLING_PROGRAM !== undefined
