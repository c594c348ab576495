/** Finds out whether this agent can replace itself, and keeps the directories of the versions on this machine. */
import { execFile } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { check } from '../../../protocol/base/schema.ts'
import { releaseVersion, versionsMax } from '../../../protocol/records/upgrade.ts'
import { isInstalled } from '../../base/version.ts'
import { withoutOurFiles } from '../../tasks/runtime/clean-start.ts'
import { defaultPath } from '../../tasks/runtime/command.ts'

/** Single files are unpacked here. The other place belongs to dpkg or rpm, so nothing is written there. */
const unpacked = '/opt/starling'
const places = ['/usr/lib/starling', unpacked]

/** A release has its own Node.js, as `bin/node` in the directory of its version. */
export const ownHome = dirname(dirname(process.execPath))

/** Only root can restart the unit. */
export function canReplaceItself(): boolean {
  return isInstalled && process.getuid?.() === 0 && places.includes(dirname(ownHome))
}

export function versionsOnDisk(): string[] {
  return [...new Set(places.flatMap(versionsIn))].sort().slice(-versionsMax)
}

function versionsIn(place: string): string[] {
  const names = existsSync(place) ? readdirSync(place) : []
  return names.filter(
    (name) => check(releaseVersion, name).ok && existsSync(join(place, name, 'bin/node')),
  )
}

export function homeOf(version: string): string | undefined {
  const place = places.find((each) => versionsIn(each).includes(version))
  return place && join(place, version)
}

/** Unpacks a single file, and resolves with its directory. What an earlier file has left under that name goes first. */
export async function unpack(file: string, version: string): Promise<string> {
  const home = join(unpacked, version)
  await rm(home, { recursive: true, force: true })
  await run(['sh', file, '--unpack', home])
  return home
}

/** A version takes 150 MB, so only the one in use and the one before it stay. */
export async function removeVersionsBut(homes: readonly string[]): Promise<void> {
  for (const home of versionsIn(unpacked).map((version) => join(unpacked, version)))
    if (!homes.includes(home)) await rm(home, { recursive: true, force: true })
}

/** Runs `scripts/release/starling-service` of the version in this directory. */
export function service(home: string, words: readonly string[], timeoutMs?: number) {
  return run([join(home, 'bin/starling-service'), ...words], timeoutMs)
}

/** A slow disk unpacks 150 MB in a minute. */
const runMs = 300_000

/** Resolves with what the command prints. Rejects with the gist of its complaint. */
export function run(command: readonly string[], timeout = runMs, variables = {}): Promise<string> {
  const [program, ...words] = withoutOurFiles(command)
  const options = {
    cwd: '/',
    env: { PATH: process.env.PATH ?? defaultPath, ...variables },
    timeout,
  }
  return new Promise((resolve, reject) => {
    execFile(program, words, { ...options, killSignal: 'SIGKILL' }, (error, printed, complaint) => {
      if (error === null) return resolve(printed.trim())
      const ended = gistOf(complaint) || `exited with ${error.signal ?? error.code}`
      reject(new Error(error.killed ? `timed out after ${timeout / 1000} s` : ended))
    })
  })
}

/** Programs often end with a line that says little, such as the version of Node.js or that tar gives up. */
export function gistOf(complaint: string): string {
  const lines = complaint
    .split('\n')
    .filter((line) => !/^(\s|$|\{"level":"(info|warn)")/.test(line))
  const telling = lines.find((line) =>
    /No space left|^\w*error\b|"level":"(error|fatal)"/i.test(line),
  )
  const line = telling ?? lines.at(-1) ?? ''
  return /"(?:message|msg)":"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ?? line.replace(/^error: /, '')
}

/**
 * A mistake in the settings may have lain there since the last start. The old agent would not start with it either, so
 * there would be no way back. Rejects with what the version in this directory says of them.
 */
export async function checkSettings(home: string): Promise<void> {
  await run([join(home, 'bin/starling'), ...process.argv.slice(2), '--check'], runMs, process.env)
}
