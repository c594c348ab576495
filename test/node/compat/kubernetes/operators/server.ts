/** A TLS server that stands for a webhook or an extension API. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import {
  authorityCertificate,
  serverCredentials,
} from '../../../../../node/cluster/identity/authority.ts'
import type { TestCluster } from '../../../api/cluster.ts'
import { type Agent, deployment, deployments } from './bed.ts'

export type Answer = (request: IncomingMessage, body: string, response: ServerResponse) => unknown

const key = randomBytes(32)
const credentials = serverCredentials([key], ['127.0.0.1', 'hook.default.svc'])

export const caBundle = Buffer.from(authorityCertificate(key)).toString('base64')

export class TlsServer {
  readonly #server: Server

  /** An answer that returns something is sent as JSON. */
  constructor(answer: Answer) {
    const options = { ...credentials, requestCert: true, rejectUnauthorized: false }
    this.#server = createServer(options, async (request, response) => {
      const body = await answer(request, await text(request), response)
      if (body !== undefined)
        response.setHeader('content-type', 'application/json').end(JSON.stringify(body))
    })
  }

  /** Resolves with its URL. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** Creates the Service `hook` with a pod whose port on the node is that of this server. */
  async listenAsPod(api: Agent, cluster: TestCluster): Promise<void> {
    const hostPort = Number(new URL(await this.listen()).port)
    const containers = [
      { name: 'main', image: 'hook:1', ports: [{ containerPort: 8443, hostPort }] },
    ]
    await api.ok('POST', deployments, deployment('hook', {}, { containers }))
    const spec = { selector: { app: 'hook' }, ports: [{ port: 443, targetPort: 8443 }] }
    await api.ok('POST', '/api/v1/namespaces/default/services', {
      metadata: { name: 'hook' },
      spec,
    })
    const endpoint = () =>
      cluster
        .view()
        .service('hook')
        ?.endpoints.find(({ healthy }) => healthy)
    cluster.until(() => endpoint() !== undefined, 'the pod is ready')
    cluster.settle()
  }

  close(): void {
    this.#server.close().closeAllConnections()
  }
}
