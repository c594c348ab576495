/** One agent, and a client of its door for DC/OS. */

import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { untilAnswer } from '../../../scripts/cluster/wait.ts'

// biome-ignore lint/suspicious/noExplicitAny: tests read answers of every shape.
export type Any = any

export interface Answer {
  readonly status: number
  readonly headers: Headers
  readonly text: string
  readonly json: Any
}

export const patienceMs = 60_000

export function sleeping(id: string, more: object = {}) {
  return { id, cmd: 'echo "$MARATHON_APP_ID at $PORT0"; sleep 3600', cpus: 0.01, mem: 32, ...more }
}

export class Bed {
  readonly cluster: LocalCluster

  constructor(cluster: LocalCluster) {
    this.cluster = cluster
  }

  static async start(): Promise<Bed> {
    return new Bed(await LocalCluster.start({ agents: 1 }))
  }

  get api(): string {
    return this.cluster.agents[0]!.api
  }

  /** `line` is a method and a path. */
  async ask(line: string, body?: unknown, headers: object = {}): Promise<Answer> {
    const [method, path] = line.split(' ') as [string, string]
    const sent = body !== undefined && { body: JSON.stringify(body) }
    const all = { ...(sent && { 'content-type': 'application/json' }), ...headers }
    const answer = await fetch(this.api + path, { method, headers: all, ...sent })
    const text = await answer.text()
    const isJson = /json/.test(answer.headers.get('content-type') ?? '') && text !== ''
    return {
      status: answer.status,
      headers: answer.headers,
      text,
      json: isJson && JSON.parse(text),
    }
  }

  /** Expects success, and resolves with the body. */
  async must(line: string, body?: unknown, headers: object = {}): Promise<Any> {
    const { status, text, json } = await this.ask(line, body, headers)
    if (status >= 300) throw new Error(`${line}: ${status} ${text}`)
    return json || text
  }

  /** Resolves with the body once it fits. */
  async until(line: string, fits: (body: Any) => unknown): Promise<Any> {
    return await untilAnswer(
      () => this.must(line),
      (body) => Boolean(fits(body)),
      `${line} ${fits}`,
      patienceMs,
    )
  }

  /** Writes, and waits for the end of the deployment. Resolves with its id. */
  async deploy(line: string, body?: unknown): Promise<string> {
    const { status, text, headers } = await this.ask(line, body)
    const id = headers.get('marathon-deployment-id')
    if (id === null) throw new Error(`${line}: ${status} ${text}`)
    await this.until('GET /v2/deployments', (all) => all.every((each: Any) => each.id !== id))
    return id
  }

  async app(id: string, query = ''): Promise<Any> {
    return (await this.must(`GET /v2/apps/${id}${query}`)).app
  }

  /** The list gets each event as it comes, until the agent ends. */
  async listen(query = '', headers: { readonly [name: string]: string } = {}) {
    const answer = await fetch(`${this.api}/v2/events${query}`, { headers })
    const events: Any[] = []
    const collect = async () => {
      let rest = ''
      for await (const text of answer.body!.pipeThrough(new TextDecoderStream())) {
        const lines = (rest + text).split('\r\n')
        rest = lines.pop()!
        for (const line of lines)
          if (line.startsWith('data: ')) events.push(JSON.parse(line.slice(6)))
      }
    }
    collect().catch(() => {})
    const has = (fields: object) =>
      events.some((event) => Object.entries(fields).every(([name, value]) => event[name] === value))
    const gets = (fields: object) => until(() => has(fields), JSON.stringify(fields), patienceMs)
    return { events, gets }
  }
}
