/** Finds the engine by DOCKER_HOST or by Docker's contexts. This file does not load the engine's client. */
import { hash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { Schema } from '../../../../../protocol/base/schema.ts'
import { attempt } from '../../../../base/attempt.ts'
import { having, readJson, unlimitedText } from '../../../../base/json/shapes.ts'

export const usualSocket = '/var/run/docker.sock'

const configSchema = having({ currentContext: unlimitedText })
const contextSchema = having({ Endpoints: having({ docker: having({ Host: unlimitedText }) }) })

/** Returns the engine for the CLI, in the form of DOCKER_HOST. A context counts only if its engine is local. */
export function engineHost(env: NodeJS.ProcessEnv = process.env): string {
  const given = env.DOCKER_HOST
  if (given) return given.includes('://') ? given : `tcp://${given}`
  const host = hostOfContext(env)
  return host?.startsWith('unix://') ? host : `unix://${usualSocket}`
}

/** An agent prefers the usual socket, so that `docker context use` does not separate it from its containers. */
export function agentEngineHost(
  env: NodeJS.ProcessEnv = process.env,
  socket: string = usualSocket,
): string {
  return env.DOCKER_HOST || env.DOCKER_CONTEXT || !existsSync(socket)
    ? engineHost(env)
    : `unix://${socket}`
}

export function whyUnsupported(host: string): string | undefined {
  if (/^unix:\/\/./.test(host) || (/^(tcp|http):\/\/./.test(host) && URL.canParse(host)))
    return undefined
  return (
    'DOCKER_HOST must be unix://PATH, or tcp://HOST:PORT without TLS. ' +
    `To reach an engine over SSH, forward its socket: ssh -NL PATH:${usualSocket} HOST`
  )
}

function hostOfContext(env: NodeJS.ProcessEnv): string | undefined {
  const read = <T>(file: string, schema: Schema<T>): T | undefined => {
    return attempt(() =>
      readJson(
        readFileSync(join(env.DOCKER_CONFIG || join(homedir(), '.docker'), file), 'utf8'),
        schema,
      ),
    )
  }
  const name = env.DOCKER_CONTEXT || read('config.json', configSchema)?.currentContext
  return (
    name &&
    read(`contexts/meta/${hash('sha256', name)}/meta.json`, contextSchema)?.Endpoints.docker.Host
  )
}
