/**
 * The token with which the command line on a node gets in by itself. An agent that asks for tokens draws one at each
 * start, and notes it in its data directory, which only its own user and root can read.
 *
 * The command line does not send the cluster's token instead: while the agent is down, any user of the machine can
 * listen at its port. What he gets there ended with that agent.
 */
import { existsSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { type Infer, list, text } from '../../../protocol/base/schema.ts'
import { readNote, writeNote } from '../../base/json/note-file.ts'
import { having } from '../../base/json/shapes.ts'

export const noteSchema = having({
  token: text({ max: 256 }),
  /** Each is a `HOST:PORT` at which the agent itself listens. The token is sent to no other. */
  hosts: list(text({ max: 512 }), 4),
  keyFile: text({ max: 4096 }),
})

export type LocalAccess = Infer<typeof noteSchema>

const noteName = 'local-token.json'
/** The data directory of an installed agent. */
const installed = '/var/lib/starling'

/** The note of an earlier agent is removed if `access` is undefined. */
export function noteLocalAccess(data: string, access: LocalAccess | undefined): void {
  if (access === undefined) rmSync(join(data, noteName), { force: true })
  else writeNote(join(data, noteName), access)
}

/** Returns the hosts at which programs of this machine reach an API that listens at this URL. */
export function hostsOf(url: string): string[] {
  const { host, hostname } = new URL(url)
  const loopbacks = { '0.0.0.0': ['127.0.0.1'], '[::]': ['127.0.0.1', '[::1]'] }[hostname] ?? []
  return [host, ...loopbacks.map((each) => host.replace(hostname, each))]
}

/** Returns where agents of this machine may have their data. */
export function dataDirectories(): string[] {
  return [process.env.STARLING_DATA || [], join(homedir(), '.starling'), installed].flat()
}

/** Returns the notes of the agents of this machine that this user can read, with that of STARLING_DATA first. */
function localAccesses(): LocalAccess[] {
  return dataDirectories().flatMap((each) => readNote(join(each, noteName), noteSchema) ?? [])
}

export function localAccessTo(api: URL): LocalAccess | undefined {
  return localAccesses().find(({ hosts }) => hosts.includes(api.host))
}

export function defaultKeyFile(data = process.env.STARLING_DATA): string {
  return join(data ?? join(homedir(), '.starling'), 'cluster.key')
}

/** Root finds the key of an installed agent without naming it. */
export function findKeyFile({ key, data }: { key?: string; data?: string }): string {
  const [named, usual] = [key ?? process.env.STARLING_KEY, defaultKeyFile(data)]
  if (named !== undefined || data !== undefined || existsSync(usual)) return resolve(named ?? usual)
  return localAccesses()[0]?.keyFile ?? resolve(usual)
}
