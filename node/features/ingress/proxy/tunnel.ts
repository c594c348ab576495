/** Joins a client and an instance that have agreed on a WebSocket. */
import type { Duplex } from 'node:stream'
import type { Headers } from './exchange.ts'

/** `headers` are those of the answer. `onBytes` is told of each piece, with the bytes that the client gets. */
export function tunnel(
  client: Duplex,
  instance: Duplex,
  headers: Headers,
  onBytes: (bytes: number) => void,
): void {
  const lines = Object.entries({ ...headers, connection: 'upgrade', upgrade: 'websocket' }).flatMap(
    ([name, values]) => [values].flat().map((value) => `${name}: ${value}\r\n`),
  )
  client.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`, 'latin1')
  instance.on('error', () => client.destroy())
  // A WebSocket is never half open, and the client may not close its side.
  client.once('finish', () => client.destroy())
  instance.pipe(client).pipe(instance)
  instance.on('data', (chunk: Buffer) => onBytes(chunk.length))
  client.on('data', () => onBytes(0))
}
