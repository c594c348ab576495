/** Two agents that ask for tokens, and two teams on them. The team `bank` has all that `shop` might want to get at. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { apiToken } from '../../../node/cluster/identity/cluster-key.ts'
import { parseKeyring } from '../../../node/cluster/identity/keyring.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'

export interface Sent {
  readonly body?: unknown
  readonly headers?: { readonly [name: string]: string }
  /** Which agent is asked. @default 0 */
  readonly agent?: number
  /** The address of the client, within 127.0.0.0/8. */
  readonly from?: string
}

export interface Answer {
  readonly status: number
  readonly text: string
  // biome-ignore lint/suspicious/noExplicitAny: tests read answers of every shape.
  readonly json: any
}

export interface Team {
  /** One on each agent, in their order. */
  readonly allocations: string[]
  readonly volume: string
  readonly taskToken: string
}

export class Teams {
  readonly cluster = new LocalCluster({ agents: 2, flags: ['--auth', 'always'] })
  readonly owner = apiToken(parseKeyring(readFileSync(this.cluster.keyFile, 'utf8'))!.keys[0])
  shop!: Team
  bank!: Team

  async start(): Promise<void> {
    for (const _ of [0, 1]) await this.cluster.add()
    const isWhole = async (agent: number) => {
      const answer = await this.ask(this.owner, 'GET /v1/cluster', { agent }).catch(() => undefined)
      return answer?.json?.members?.alive === 2
    }
    await until(async () => (await isWhole(0)) && isWhole(1), 'both agents are up', 180_000)
    ;[this.shop, this.bank] = await Promise.all([this.#settle('shop'), this.#settle('bank')])
    const spec = {
      type: 'NodePort',
      selector: { app: 'later' },
      ports: [{ port: 80, nodePort: 30_090 }],
    }
    await this.must('POST /api/v1/namespaces/bank/services', { metadata: { name: 'lone' }, spec })
  }

  /** `line` is a method and a path, which is sent as it is written. Resolves when the answer begins. */
  open(token: string | undefined, line: string, sent: Sent = {}): Promise<IncomingMessage> {
    const [method, path] = line.split(' ')
    const { body, agent = 0 } = sent
    const bytes = Buffer.isBuffer(body) || body === undefined ? body : JSON.stringify(body)
    const headers = {
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(bytes && { 'content-type': 'application/json', 'content-length': bytes.length }),
      ...sent.headers,
    }
    const options = { method, path, headers, localAddress: sent.from, agent: false }
    return new Promise((resolve, reject) => {
      const asked = request(this.cluster.agents[agent]!.api, options, resolve)
      asked.once('upgrade', (answer, socket) => {
        socket.destroy()
        resolve(answer)
      })
      asked.on('error', reject).end(bytes)
    })
  }

  async ask(token: string | undefined, line: string, sent: Sent = {}): Promise<Answer> {
    const answer = await this.open(token, line, sent)
    const said = answer.statusCode === 101 ? '' : await text(answer)
    const isJson = /^application\/(problem\+)?json/.test(answer.headers['content-type'] ?? '')
    return { status: answer.statusCode!, text: said, json: isJson && said ? JSON.parse(said) : {} }
  }

  /** Asks as the owner, and expects success. */
  async must(line: string, body?: unknown, headers: Sent['headers'] = {}): Promise<Answer> {
    const answer = await this.ask(this.owner, line, { body, headers })
    if (answer.status >= 300) throw new Error(`${line}: ${answer.text}`)
    return answer
  }

  /** Both agents know the token when this resolves. */
  async token(role: string, folder?: string, more: object = {}): Promise<string> {
    const wish = { role, ...(folder && { folders: [folder] }), ...more }
    return (await this.must('POST /v1/tokens?w=2', wish)).json.token
  }

  async #settle(team: string): Promise<Team> {
    const file = Buffer.from(`a file of ${team}`)
    const sha256 = createHash('sha256').update(file).digest('hex')
    await this.must(`PUT /v1/artifacts/${sha256}`, file, {
      'content-type': 'application/octet-stream',
    })
    await this.must(`PUT /v1/secrets/${team}%2Fkey`, { value: `key of ${team}` })
    await this.must('POST /v1/variables', { [`${team}/limit`]: `limit of ${team}` })
    await this.must('POST /v1/jobs', webOf(team, sha256))
    await this.must('POST /v1/jobs', { ...container(`${team}/old`), count: 0 })
    await this.must(`DELETE /v1/jobs/${team}%2Fold`)
    const secret = { metadata: { name: 'db' }, stringData: { password: team } }
    await this.must(`POST /api/v1/namespaces/${team}/secrets`, secret)
    const job = `/v1/jobs/${team}%2Fweb`
    const logs = async () => (await this.ask(this.owner, `GET ${job}/logs`)).text.match(/task:\S+/g)
    const runs = async (agent: number) =>
      (await this.ask(this.owner, `GET ${job}`, { agent })).json.healthy === 2
    const isUp = async () => (await runs(0)) && (await runs(1)) && (await logs())?.length === 2
    await until(isUp, `${team}/web runs`, 120_000, 200)
    const all: { id: string; node: string }[] = (await this.must(`GET ${job}/allocations`)).json
      .items
    const [{ id: volume }] = (await this.must(`GET /v1/volumes?folder=${team}`)).json.items
    const allocations = all.sort((a, b) => (a.node < b.node ? -1 : 1)).map(({ id }) => id)
    return { allocations, volume, taskToken: (await logs())![0] }
  }
}

function webOf(team: string, sha256: string): object {
  const task = {
    name: 'server',
    process: { command: ['sh', '-c', 'echo "$KEY $STARLING_TOKEN"; exec sleep 3600'] },
    env: { KEY: { secret: `${team}/key` } },
    ports: [{ name: 'http' }],
    artifacts: [{ sha256, destination: 'file' }],
  }
  return {
    ...{ id: `${team}/web`, count: 2, tasks: [task], services: [{ name: 'web', port: 'http' }] },
    // With such a volume two slots never run on one node.
    volumes: [{ name: 'data', size: 1, keep: 'node' }],
  }
}

/** These agents have no engine, so such a job is taken and never runs. */
export function container(id: string, docker: object = {}, task: object = {}) {
  return { id, tasks: [{ name: 'main', docker: { image: 'busybox', ...docker }, ...task }] }
}

export function pod(name: string, spec: object = {}, metadata: object = {}) {
  const containers = [{ name: 'main', image: 'busybox' }]
  return { metadata: { name, ...metadata }, spec: { containers, ...spec } }
}
