/** One agent with many jobs in one folder. Each has a service, and no instances. */

import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { finished } from 'node:stream/promises'
import { LocalCluster } from '../../cluster/cluster.ts'

export const folder = 'shop'
/** One job in so many is a Deployment with a Service, and is made through the Kubernetes API. */
const deploymentEvery = 50

export class FilledAgent {
  readonly cluster: LocalCluster
  readonly #connections = new Agent({ keepAlive: true })
  #submitted = 0
  #applied = 0

  constructor(cluster: LocalCluster) {
    this.cluster = cluster
  }

  static async start(): Promise<FilledAgent> {
    return new FilledAgent(await LocalCluster.start({ agents: 1 }))
  }

  async fill(jobs: number): Promise<void> {
    await this.#expect(201, '/api/v1/namespaces', { metadata: { name: folder } })
    for (let i = 0; i < jobs / deploymentEvery; i++) await this.apply()
    const submitMore = async (): Promise<void> => {
      while (this.#submitted + this.#applied < jobs) await this.submit()
    }
    await Promise.all(Array.from({ length: 32 }, submitMore))
  }

  async submit(): Promise<void> {
    const name = `job-${this.#submitted++}`
    const process = { command: ['sleep', '60'] }
    await this.#expect(201, '/v1/jobs', {
      id: `${folder}/${name}`,
      count: 0,
      tasks: [{ name: 'main', process, ports: [{ name: 'http' }] }],
      services: [{ name, port: 'http' }],
    })
  }

  /** Creates a Deployment and its Service. */
  async apply(): Promise<void> {
    const name = `app-${this.#applied++}`
    const labels = { app: name }
    const containers = [{ name: 'main', image: 'app', ports: [{ containerPort: 8080 }] }]
    const template = { metadata: { labels }, spec: { containers } }
    await this.#expect(201, `/apis/apps/v1/namespaces/${folder}/deployments`, {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { replicas: 0, selector: { matchLabels: labels }, template },
    })
    await this.#expect(201, `/api/v1/namespaces/${folder}/services`, {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name },
      spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
    })
  }

  /** Resolves with the status once the whole answer has come. With a body it is a POST. */
  async send(path: string, body?: object): Promise<number> {
    const sent = request(this.cluster.agents[0]!.api + path, {
      method: body === undefined ? 'GET' : 'POST',
      agent: this.#connections,
      headers: body === undefined ? {} : { 'content-type': 'application/json' },
      signal: AbortSignal.timeout(120_000),
    }).end(body && JSON.stringify(body))
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    await finished(response.resume())
    return response.statusCode!
  }

  async stop(): Promise<void> {
    this.#connections.destroy()
    await this.cluster.stop()
  }

  async #expect(status: number, path: string, body: object): Promise<void> {
    const answered = await this.send(path, body)
    if (answered !== status) throw new Error(`POST ${path} got ${answered}`)
  }
}
