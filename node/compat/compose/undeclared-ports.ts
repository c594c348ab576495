/**
 * Finds the ports on which the services of a stack call each other. Few files declare them, since a network of Docker
 * lets everything through. Here a name leads only to ports that its job has, so they are gathered from three places:
 * what the image exposes, how the other services name this one, and what its own command and sources say of where it
 * listens. A port too many costs one free port of the node.
 */
import { repositoryOf } from '../../tasks/runtime/docker/images/name.ts'
import type { ImageFacts } from '../../tasks/runtime/runtime.ts'
import type { Port } from './ports.ts'
import type { Variables } from './project/interpolate.ts'

/** What a service is told: its commands, its environment and its files of settings. */
export interface Settings {
  readonly commands: readonly string[]
  readonly environment: Variables
  /** The texts of its configs, and of the files that its image is built from. */
  readonly files: readonly string[]
  /** The texts of mounted files. The service may have written them itself, so they do not count for its own ports. */
  readonly mounted: readonly string[]
}

const portOfScheme = new Map(
  Object.entries({
    ...{ http: 80, https: 443, ws: 80, wss: 443, redis: 6379, amqp: 5672, nats: 4222 },
    ...{ postgres: 5432, postgresql: 5432, mysql: 3306, mariadb: 3306, mongodb: 27017 },
  }),
)

/** What the most common images expose. This counts only where nobody can look at the image, as in `convert`. */
const portOfImage = new Map(
  Object.entries({
    ...{ postgres: 5432, postgis: 5432, mysql: 3306, mariadb: 3306, mongo: 27017 },
    ...{ redis: 6379, valkey: 6379, memcached: 11211, rabbitmq: 5672, elasticsearch: 9200 },
    ...{ nginx: 80, httpd: 80 },
  }),
)

export function exposedBy(image: string, facts: ImageFacts | undefined): Port[] {
  const usual = portOfImage.get(repositoryOf(image).split('/').at(-1)!)
  if (facts === undefined) return tcp([usual])
  return facts.ports.flatMap((each) => {
    const [, container, protocol] = /^(\d+)\/(tcp|udp)$/.exec(each) ?? []
    return container ? [{ container: Number(container), protocol: protocol as 'tcp' | 'udp' }] : []
  })
}

function textsOf({ commands, environment, files, mounted }: Settings): string[] {
  return [...commands, ...environment.values(), ...files, ...mounted]
}

/** Matches one of the names where it stands alone, and not as a part of a longer name or of a path. */
function anyOf(names: readonly string[]): string {
  const each = names.map((name) => name.replace(/[^\w-]/g, '\\$&'))
  return `(?<![\\w.-]|(?<!/)/)(?:${each.join('|')})(?![\\w.-])`
}

/** The ports in `db:5432`, `nc db 5432`, `redis://cache`, and in `DB_PORT=5432` beside `DB_HOST=db`. */
export function calledBy(settings: Settings, names: readonly string[]): Port[] {
  const host = anyOf(names)
  const text = textsOf(settings).join('\n')
  const numbers = text.matchAll(
    new RegExp(`${host}(?::| +(?:-p ?|--port[= ])?)(\\d{2,5})(?![\\w.])`, 'gi'),
  )
  const urls = text.matchAll(new RegExp(`\\b([a-z]{2,10})://(?:[^\\s/@]*@)?${host}(?!:)`, 'gi'))
  const beside = [...settings.environment]
    .filter(([, value]) => names.includes(value))
    .map(([name]) => name.replace(/(HOST(NAME)?|SERVER|ADDR(ESS)?)$/, 'PORT'))
  return tcp([
    ...[...numbers].map(([, port]) => port),
    ...[...urls].map(([, scheme]) => portOfScheme.get(scheme!)),
    ...beside.map((name) => settings.environment.get(name)),
  ])
}

/** Whether the settings of a service have one of the names, as those of a client would. */
export function isNamedIn(settings: Settings, names: readonly string[]): boolean {
  return new RegExp(anyOf(names)).test(textsOf(settings).join('\n'))
}

const beforePort = [
  /(?:^|\s)(?:-[a-z]{0,3}p|--?(?:[\w.]+[.-])?port|listen|http\.server)[= ] */,
  /\b(?:listen\(|port ?= ?)/,
  /(?:0\.0\.0\.0|localhost|127\.0\.0\.1|\[::\]|[\s="']):/,
].map(({ source }) => source)
const listening = new RegExp(`(?:${beforePort.join('|')})(\\d{2,5})(?![\\w.])`, 'gm')
const portVariable = /^((SERVER|HTTP|APP|LISTEN|MYSQL_TCP)_|PG)?PORT$/

/** The ports in `--port 8080`, `0.0.0.0:8000`, `listen 81`, `PORT=3000`, and in a check that asks `localhost:9000`. */
export function listenedOn({ commands, environment, files }: Settings): Port[] {
  const found = [...commands, ...files].join('\n').matchAll(listening)
  const variables = [...environment].filter(([name]) => portVariable.test(name))
  return tcp([...[...found].map(([, port]) => port), ...variables.map(([, value]) => value)])
}

function tcp(found: readonly (string | number | undefined)[]): Port[] {
  return found
    .map(Number)
    .filter((port) => Number.isInteger(port) && port >= 1 && port <= 65_535)
    .map((container) => ({ container, protocol: 'tcp' }))
}
