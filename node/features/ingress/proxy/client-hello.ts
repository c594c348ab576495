/** Looks at the first record of a TLS client (RFC 8446, 4.1.2), and leaves it to be read. */
import type { Socket } from 'node:net'
import { attempt } from '../../../base/attempt.ts'

const recordHeaderBytes = 5
const handshakeType = 22
/** Behind the headers of the record and the message, the version, and the random value. */
const sessionIdAt = recordHeaderBytes + 4 + 2 + 32
const serverNameType = 0

/** Resolves with whether the client sends a server name (SNI). */
export function sendsServerName(socket: Socket): Promise<boolean> {
  return new Promise((resolve) => {
    let held: Buffer = Buffer.alloc(0)
    const finish = (result: boolean): void => {
      socket.pause().off('data', take).off('close', giveUp)
      resolve(result)
    }
    const take = (bytes: Buffer): void => {
      held = Buffer.concat([held, bytes])
      if (isIncomplete(held)) return
      finish(attempt(() => hasServerName(held)) ?? false)
      socket.unshift(held)
    }
    const giveUp = (): void => finish(false)
    socket.on('data', take).on('close', giveUp)
    socket.on('error', () => socket.destroy())
  })
}

/** A record has at most 64 KiB. */
function isIncomplete(bytes: Buffer): boolean {
  if (bytes[0] !== handshakeType) return false
  return bytes.length < recordHeaderBytes || bytes.length < recordEnd(bytes)
}

function recordEnd(bytes: Buffer): number {
  return recordHeaderBytes + bytes.readUInt16BE(3)
}

/** May throw if the record is malformed. */
function hasServerName(bytes: Buffer): boolean {
  const record = bytes.subarray(0, recordEnd(bytes))
  const ciphersAt = sessionIdAt + 1 + record.readUInt8(sessionIdAt)
  const compressionsAt = ciphersAt + 2 + record.readUInt16BE(ciphersAt)
  const extensionsAt = compressionsAt + 1 + record.readUInt8(compressionsAt)
  for (let at = extensionsAt + 2; at < record.length; at += 4 + record.readUInt16BE(at + 2))
    if (record.readUInt16BE(at) === serverNameType) return true
  return false
}
