/**
 * One TCP connection inside a WebSocket. Each message has bytes of the connection, and an empty one says that its
 * sender has no more. Both ends run the same code.
 */
import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'

export const tunnelProtocol = 'v1.tcp.starling'

const [orderly, broken] = [1000, 1011]

/** Each side waits while the other does not read. The connection has to allow that only one of its halves is open. */
export function tunnel(webSocket: WebSocket, connection: Socket): void {
  // What follows an error is a close.
  for (const each of [webSocket, connection]) each.on('error', () => undefined)
  connection.on('data', (bytes) => {
    connection.pause()
    webSocket.send(bytes, () => connection.resume())
  })
  connection.on('drain', () => webSocket.resume())
  webSocket.on('message', (bytes: Buffer) => {
    if (bytes.length === 0) connection.end()
    else if (connection.writable && !connection.write(bytes)) webSocket.pause()
  })
  webSocket.once('close', () => {
    if (connection.destroyed) return
    // Only a reset tells a program that what it has read is not all.
    if (connection.writableEnded) connection.destroySoon()
    else connection.resetAndDestroy()
  })
  const end = () => webSocket.send(Buffer.alloc(0), () => undefined)
  const close = () => {
    webSocket.close(connection.errored ? broken : orderly)
    webSocket.resume()
  }
  // The connection may have ended while the WebSocket was opened.
  if (connection.readableEnded) end()
  else connection.once('end', end)
  if (connection.destroyed) close()
  else connection.once('close', close)
  webSocket.resume()
  connection.resume()
}
