/**
 * Asks a queue for its length, or Prometheus for the result of a query. Whoever may read the job sees why that has
 * failed, so an error never repeats what the server has said.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Source } from '../../../protocol/records/job/autoscale.ts'
import { httpFor } from '../../base/http.ts'
import { proxySource } from '../../base/proxied.ts'

export interface Surroundings {
  readonly view: Pick<ClusterView, 'service'>
  /** Throws if the secret is not set. */
  secret(name: string): string
}

export const answerMs = 3000
/** RabbitMQ tells of a queue in 2 kB. */
const answerBytesMax = 256 * 1024

/** Rejects with an error for a person. */
export async function readSource(source: Source, around: Surroundings): Promise<number> {
  const isRedis = 'list' in source && source.list !== undefined
  const base = new URL(source.url ?? `${isRedis ? 'redis' : 'http'}://${placeOf(source, around)}`)
  const password = source.password && around.secret(source.password.secret)
  const signal = AbortSignal.timeout(answerMs)
  const asked = { base, user: source.user, password, signal }
  try {
    if ('promql' in source) {
      const query = new URLSearchParams({ query: source.promql })
      return queryResultIn(await get(`/api/v1/query?${query}`, asked))
    }
    if (isRedis) return listLengthIn(await askRedis(source.list!, asked))
    return numberIn(await get(source.path!, asked), source.field)
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    const why = signal.aborted ? `no response within ${answerMs / 1000} s` : (code ?? message)
    throw new Error(`${source.service ?? base.host}: ${why}`)
  }
}

function placeOf({ service, port }: Source, { view }: Surroundings): string {
  const found = view.service(service!)
  if (found === undefined) throw new Error(`there is no service ${service}`)
  const fitting = found.endpoints.filter(
    ({ healthy, isUdp, portName }) => healthy && !isUdp && (port ?? portName) === portName,
  )
  const [first] = fitting
  if (first === undefined)
    throw new Error(`${service} has no healthy instance${port ? ` with the port ${port}` : ''}`)
  if (fitting.some(({ portName }) => portName !== first.portName))
    throw new Error(`${service} has several ports: name one in \`port\``)
  return `${first.host.includes(':') ? `[${first.host}]` : first.host}:${first.port}`
}

function checked(value: unknown): number {
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value
  if (typeof number !== 'number' || !Number.isFinite(number))
    throw new Error('the response is not a number')
  if (number < 0) throw new Error('the response is below 0')
  return number
}

interface Asked {
  readonly base: URL
  readonly user: string | undefined
  readonly password: string | undefined
  readonly signal: AbortSignal
}

export function queryResultIn(text: string): number {
  const answer = parsed(text)
  const result = childAt(answer, 'data.result')
  if (childAt(answer, 'data.resultType') === 'scalar') return checked(childAt(result, '1'))
  if (!Array.isArray(result)) throw new Error('the response is not a Prometheus response')
  if (result.length > 1)
    throw new Error(`the query returns ${result.length} series: put sum( ) around it`)
  // A mistyped name, a dead exporter and a store that is down look like no load at all.
  if (result.length === 0)
    throw new Error('the query returns no series: add `or vector(0)` if that means no load')
  if (childAt(answer, 'isPartial') === true || childAt(answer, 'warnings.0') !== undefined)
    throw new Error('the response has warnings, and may be incomplete')
  return checked(childAt(result, '0.value.1'))
}

export function numberIn(text: string, field: string | undefined): number {
  if (field === undefined) return checked(text)
  const found = childAt(parsed(text), field)
  if (found === undefined) throw new Error(`the response has no field ${field}`)
  return checked(found)
}

export function listLengthIn(text: string): number {
  const [, refusal] = /^-([A-Z]{1,16})\b/m.exec(text) ?? []
  if (refusal !== undefined) throw new Error(`the server returned the error ${refusal}`)
  return checked(/^:(\d+)\r$/m.exec(text)?.[1])
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new Error('the response is not JSON')
  }
}

function childAt(value: unknown, path: string): unknown {
  const step = (from: unknown, name: string) =>
    typeof from === 'object' && from !== null && Object.hasOwn(from, name)
      ? (from as { [name: string]: unknown })[name]
      : undefined
  return path.split('.').reduce(step, value)
}

/** An API on the loopback must not take this for a program of its own machine. */
function sourceFor({ hostname }: URL): { localAddress?: string } {
  return hostname.startsWith('127.') ? { localAddress: proxySource } : {}
}

/** No redirect is followed, since a service could lead the agent anywhere with it. */
async function get(path: string, { base, user, password, signal }: Asked): Promise<string> {
  const basic = () => `Basic ${Buffer.from(`${user}:${password ?? ''}`).toString('base64')}`
  const authorization = user === undefined ? password && `Bearer ${password}` : basic()
  const request = httpFor(base.protocol).get(base, {
    ...{ path: base.pathname.replace(/\/$/, '') + path, signal, agent: false, ...sourceFor(base) },
    headers: { accept: 'application/json', ...(authorization && { authorization }) },
  })
  request.on('error', () => undefined)
  try {
    const [answer] = await once(request, 'response')
    if (answer.statusCode !== 200) throw new Error(`HTTP status ${answer.statusCode}`)
    return await readUntil(answer, () => false)
  } finally {
    request.destroy()
  }
}

async function askRedis(list: string, { base, user, password, signal }: Asked): Promise<string> {
  const database = base.pathname.slice(1)
  const commands = [
    ...(password === undefined ? [] : [['AUTH', ...(user ? [user] : []), password]]),
    ...(database === '' ? [] : [['SELECT', database]]),
    ['LLEN', list],
  ]
  const word = (text: string) => `$${Buffer.byteLength(text)}\r\n${text}\r\n`
  const host = base.hostname.replace(/^\[|\]$/g, '')
  const socket = connect({ host, port: Number(base.port || 6379), signal, ...sourceFor(base) })
  socket.write(commands.map((words) => `*${words.length}\r\n${words.map(word).join('')}`).join(''))
  return await readUntil(socket, (read) => read.split('\r\n').length > commands.length)
}

/** The stream is closed afterwards. */
async function readUntil(
  stream: AsyncIterable<Buffer>,
  isWhole: (text: string) => boolean,
): Promise<string> {
  let text = ''
  for await (const chunk of stream) {
    text += chunk
    if (text.length > answerBytesMax) throw new Error('the response is too long')
    if (isWhole(text)) break
  }
  return text
}
