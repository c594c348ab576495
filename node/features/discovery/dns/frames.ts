/** DNS over TCP: each message has its length in front of it. */
import type { Socket } from 'node:net'

export function toFrame(message: Buffer): Buffer {
  const frame = Buffer.allocUnsafe(message.length + 2)
  frame.writeUInt16BE(message.length)
  message.copy(frame, 2)
  return frame
}

/** Calls `take` with each message. One has at most 64 KiB, so no more has to be kept. */
export function readFrames(socket: Socket, take: (message: Buffer) => void): void {
  let held: Buffer = Buffer.alloc(0)
  socket.on('data', (bytes: Buffer) => {
    held = held.length === 0 ? bytes : Buffer.concat([held, bytes])
    while (held.length >= 2 && held.length >= 2 + held.readUInt16BE()) {
      const end = 2 + held.readUInt16BE()
      take(held.subarray(2, end))
      held = held.subarray(end)
    }
  })
}
