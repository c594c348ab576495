/** Instances for a proxy to lead to, and a table of routes to them. The trial gives the same to other proxies. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo, Server } from 'node:net'
import { buffer } from 'node:stream/consumers'
import {
  Server as GrpcServer,
  Metadata,
  ServerCredentials,
  type ServerDuplexStream,
} from '@grpc/grpc-js'
import { WebSocketServer } from 'ws'
import type { Instance } from '../../../node/features/discovery/table.ts'
import type { Rule, Target } from '../../../node/features/ingress/table/table.ts'

export interface Seen {
  readonly name: string
  readonly url: string
  readonly headers: { readonly [name: string]: string }
  readonly bytes: number
}

export function at(port: number, node = 'here'): Instance {
  return { node, host: '127.0.0.1', port }
}

export async function listening(server: Server): Promise<Instance> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return at((server.address() as AddressInfo).port)
}

/** It answers with what it has seen, and echoes in a WebSocket. */
export function mirror(name: string): Promise<Instance> {
  const answer = async (request: IncomingMessage, response: ServerResponse) => {
    const { url, headers } = request
    const body = await buffer(request).catch(() => undefined)
    response
      .setHeader('set-cookie', ['a=1', 'b=2'])
      .end(JSON.stringify({ name, url, headers, bytes: body?.length }))
  }
  const server = createServer(answer)
  new WebSocketServer({ server }).on('connection', (socket) =>
    socket.on('message', (data) => socket.send(data)),
  )
  return listening(server)
}

const same = (bytes: Buffer) => bytes
export const chat = {
  ...{ path: '/test.Echo/Chat', requestStream: true, responseStream: true },
  ...{
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  },
}

/** It echoes each message, and ends with a status and a trailer of its own. */
export async function grpcEcho(): Promise<Instance> {
  const server = new GrpcServer()
  const metadata = new Metadata()
  metadata.set('last-word', 'bye')
  server.addService(
    { chat },
    {
      chat(call: ServerDuplexStream<Buffer, Buffer>) {
        call.on('data', (message) => call.write(message))
        call.on('end', () => call.emit('error', { code: 5, details: 'nothing more', metadata }))
      },
    },
  )
  return at(
    await new Promise((resolve) =>
      server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, port) =>
        resolve(port),
      ),
    ),
  )
}

export function target(instances: readonly Instance[], share = 1): Target {
  return { share, isSticky: false, instances }
}

export function rule(host: string, instances: readonly Instance[], more: Partial<Rule> = {}): Rule {
  const usual = {
    path: '/',
    isExact: false,
    stripsPath: false,
    protocol: 'http1',
    timeoutMs: 60_000,
    needsTls: false,
  } as const
  return { host, ...usual, targets: instances.length > 0 ? [target(instances)] : [], ...more }
}

/** Returns a key and its own certificate in PEM, or an empty text without openssl. */
export function certificateFor(host: string, keyType: 'ec' | 'rsa' = 'ec'): string {
  const size = keyType === 'ec' ? 'ec_paramgen_curve:P-256' : 'rsa_keygen_bits:2048'
  const kind = ['-newkey', keyType, '-pkeyopt', size, '-nodes']
  const names = ['-subj', `/CN=${host}`, '-addext', `subjectAltName=DNS:${host}`]
  return (
    spawnSync('openssl', ['req', '-x509', ...kind, ...names, '-keyout', '-'], { encoding: 'utf8' })
      .stdout ?? ''
  )
}
