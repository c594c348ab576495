/**
 * Finds what `docker login` has stored for the user of the agent. The engine knows nothing of that: each client sends
 * it with its pull. The file is read for each pull, so a login needs no restart.
 */

import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type Docker from 'dockerode'
import type { Infer } from '../../../../../protocol/base/schema.ts'
import { having, mapOf, maybe, readJson, unlimitedText } from '../../../../base/json/shapes.ts'
import { withoutOurFiles } from '../../clean-start.ts'
import type { ImageAccess } from '../../runtime.ts'
import { infoOf } from '../engine/engine.ts'
import { registryOf } from './name.ts'

export interface Login {
  /** In the form that the engine takes. */
  readonly auth?: { readonly [field: string]: string | undefined }
  /** What a person can do if the registry refuses it. */
  readonly advice: string
}

const configSchema = having({
  auths: maybe(mapOf(maybe(having({ auth: maybe(unlimitedText) })))),
  credHelpers: maybe(mapOf(unlimitedText)),
  credsStore: maybe(unlimitedText),
})
type Config = Infer<typeof configSchema>

const helperSchema = having({ Username: maybe(unlimitedText), Secret: maybe(unlimitedText) })

const helperTimeoutMs = 30_000
const howToLogIn =
  'write docker.credentials in the task, or run `docker login` as the user of the agent'

/** Returns the login that the job has in `docker.credentials`. */
export function givenLogin({ spec, registryPassword }: ImageAccess): Login | undefined {
  const { user, password } = spec.docker?.credentials ?? {}
  if (password === undefined) return undefined
  return {
    // A secret that comes from a file or from `echo` ends with a newline.
    auth: { username: user, password: registryPassword?.replace(/\r?\n$/, '') },
    advice: `check the name, the user ${user} and the secret ${password.secret}`,
  }
}

/**
 * `given` are such files that the task has brought, which come first. Never rejects, since a public image can be pulled
 * in spite of a broken file or helper.
 */
export async function storedLogin(
  docker: Docker,
  image: string,
  given: readonly string[] = [],
): Promise<Login> {
  for (const text of given) {
    const auth = await givenAuth(docker, image, text).catch(() => undefined)
    if (auth) return { auth, advice: 'a login of docker.logins was used; check that secret' }
  }
  const file = join(process.env.DOCKER_CONFIG || join(homedir(), '.docker'), 'config.json')
  try {
    const config = await readConfig(file)
    const auth = config && (await authIn(config, await serverOf(docker, image)))
    if (auth)
      return { auth, advice: `the login of ${file} was used; for another one, ${howToLogIn}` }
    return { advice: `if the name is right, ${howToLogIn}` }
  } catch (error) {
    return { advice: `${file} gave no login, because ${(error as Error).message}; ${howToLogIn}` }
  }
}

/** A task may not name a helper, since the agent would run that program. */
async function givenAuth(docker: Docker, image: string, text: string): Promise<Login['auth']> {
  const { auths = {} } = parseConfig(text)
  const server = await serverOf(docker, image)
  // People write the default registry by its short name, too.
  const short = server.includes('index.docker.io') && auths['docker.io']
  return await authIn({ auths: { ...(short && { [server]: short }), ...auths } }, server)
}

async function readConfig(file: string): Promise<Config | undefined> {
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw new Error(`it cannot be read (${error.code})`)
  })
  return text ? parseConfig(text) : undefined
}

export function parseConfig(text: string): Config {
  const config = readJson(text, configSchema)
  if (config === undefined) throw new Error('it is not the JSON that `docker login` writes')
  return config
}

/** The login of the default registry is stored under a URL, which the engine tells. */
async function serverOf(docker: Docker, image: string): Promise<string> {
  const host = registryOf(image)
  const { IndexServerAddress, RegistryConfig } = await infoOf(docker)
  return host === undefined || RegistryConfig?.IndexConfigs?.[host]?.Official
    ? IndexServerAddress
    : host
}

async function authIn(config: Config, server: string): Promise<Login['auth']> {
  const helper = entryFor(server, config.credHelpers) ?? config.credsStore
  if (helper) return await askHelper(`docker-credential-${helper}`, server)
  return writtenAuth(config, server)
}

export function writtenAuth({ auths }: Config, server: string): Login['auth'] {
  const { auth = '', ...others } = entryFor(server, auths) ?? {}
  const [, username, password] = /^([^:]*):(.*)/s.exec(Buffer.from(auth, 'base64').toString()) ?? []
  const found = { ...others, ...(username !== undefined && { username, password }) }
  return Object.keys(found).length > 0 ? { ...found, serveraddress: server } : undefined
}

function entryFor<T>(
  server: string,
  entries: { readonly [server: string]: T } = {},
): T | undefined {
  const hostOf = (address: string) => address.replace(/^https?:\/\//, '').split('/')[0]
  return (
    entries[server] ?? Object.entries(entries).find(([key]) => hostOf(key) === hostOf(server))?.[1]
  )
}

async function askHelper(helper: string, server: string): Promise<Login['auth']> {
  const [program, ...args] = withoutOurFiles([helper, 'get'])
  const said = await new Promise<string>((resolve, reject) => {
    const limits = { timeout: helperTimeoutMs, killSignal: 'SIGKILL' } as const
    const { stdin } = execFile(program, args, limits, (error, output) => {
      const isMissing = error?.code === 127 || error?.code === 'ENOENT'
      if (error === null) resolve(output)
      else if (output.includes('credentials not found')) resolve('{}')
      else
        reject(
          new Error(`${helper} ${isMissing ? 'is not in the PATH of the agent' : 'has failed'}`),
        )
    })
    stdin?.on('error', () => undefined).end(server)
  })
  const answer = readJson(said, helperSchema)
  if (answer === undefined) throw new Error(`the answer of ${helper} cannot be read`)
  const { Username, Secret } = answer
  if (!Secret) return undefined
  const who =
    Username === '<token>' ? { identitytoken: Secret } : { username: Username, password: Secret }
  return { ...who, serveraddress: server }
}
