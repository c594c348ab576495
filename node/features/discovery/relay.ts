/**
 * Passes on what two sockets receive to each other. All sockets read into the same piece of memory, so no stream is in
 * between. That takes two thirds of the CPU of `pipe`.
 *
 * What they have read is copied, since the next socket reads into that memory while the system may not have taken all
 * of it yet. It is written when all sockets have been read. After each write the program that gets it would else go
 * back to sleep, and to wake it up again and again takes a tenth of the time.
 */
import { Socket, type SocketConstructorOpts } from 'node:net'

interface Piece {
  readonly bytes: Uint8Array
  readonly from: Socket
  readonly to: Socket
}

const bufferBytes = 64 * 1024
const newBuffer = () => Buffer.allocUnsafeSlow(bufferBytes)
const received = newBuffer()
let copies = newBuffer()
let copied = 0
let waiting: Piece[] = []

/**
 * Both must be paused, and may not have read anything. Returns the sockets that take their places, in the same order.
 *
 * The meter gets one more request each time that the first speaks after the second has answered it. That is right for
 * HTTP/1.1 and most protocols of databases, without knowing any of them. The first request came with the connection.
 */
export function relay(first: Socket, second: Socket, meter = { requests: 0 }): [Socket, Socket] {
  let turn: 'new' | 'asked' | 'answered' = 'new'
  const pair: [Socket, Socket] = [
    replace(first, (bytes) => {
      if (turn === 'answered') meter.requests++
      turn = 'asked'
      keep({ bytes, from: pair[0], to: pair[1] })
    }),
    replace(second, (bytes) => {
      if (turn === 'asked') turn = 'answered'
      keep({ bytes, from: pair[1], to: pair[0] })
    }),
  ]
  const endAfter = (from: Socket, to: Socket) =>
    from.once('end', () => {
      writeWaiting()
      to.end()
    })
  endAfter(pair[0], pair[1])
  endAfter(pair[1], pair[0])
  return pair
}

function keep({ bytes, from, to }: Piece): void {
  if (copied + bytes.length > bufferBytes) writeWaiting()
  if (waiting.length === 0) setImmediate(writeWaiting)
  const start = copied
  copied += bytes.length
  copies.set(bytes, start)
  waiting.push({ bytes: copies.subarray(start, copied), from, to })
}

function writeWaiting(): void {
  const pieces = waiting
  waiting = []
  copied = 0
  const areTaken = pieces.map(write)
  if (areTaken.includes(false)) copies = newBuffer()
}

/**
 * Returns false if the system has not taken all of it yet. It goes on reading from the same memory. What is for a
 * client that is behind is copied once more, since each small piece would else keep the memory of all the others.
 */
function write({ bytes, from, to }: Piece): boolean {
  const isBehind = to.writableLength > 0
  if (!to.write(isBehind ? Buffer.from(bytes) : bytes)) {
    from.pause()
    to.once('drain', () => from.resume())
  }
  return isBehind || to.writableLength === 0
}

/**
 * Only a new socket can read into memory that is given to it. Node.js has an option for the sockets that connect, and
 * none for those that a server accepts, so this one gets the connection of the old one.
 */
function replace(socket: Socket, take: (bytes: Uint8Array) => void): Socket {
  const old = socket as Socket & { _handle: object | null }
  const handle = old._handle
  old._handle = null
  const onread = {
    buffer: received,
    callback: (length: number) => {
      take(received.subarray(0, length))
      return true
    },
  }
  const options = { handle, allowHalfOpen: true, onread }
  return new Socket(options as SocketConstructorOpts)
}
