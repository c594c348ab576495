/**
 * Decodes the output of a container. The engine sends stdout and stderr through one connection, in frames: one byte
 * for the stream (1 or 2), three zero bytes, the length as four bytes in big-endian order, and the payload.
 */
const headerBytes = 8
const stderrCode = 2

export interface Frame {
  readonly stream: 'stdout' | 'stderr'
  readonly payload: Uint8Array
}

export class FrameReader {
  #rest: Uint8Array = new Uint8Array(0)

  /** Returns the frames that are complete now. */
  push(chunk: Uint8Array): Frame[] {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    const frames: Frame[] = []
    let at = 0
    while (bytes.length - at >= headerBytes) {
      const end = at + headerBytes + view.getUint32(at + 4)
      if (end > bytes.length) break
      const stream = bytes[at] === stderrCode ? 'stderr' : 'stdout'
      frames.push({ stream, payload: bytes.subarray(at + headerBytes, end) })
      at = end
    }
    this.#rest = bytes.subarray(at)
    return frames
  }
}

/** The log of a container with a terminal has no frames, and begins with the digits of a time. */
export function isFramed(first: Uint8Array): boolean {
  return first[0]! <= stderrCode + 1
}

/** The end of a longer line of a terminal is dropped. */
const terminalLineBytes = 1024 * 1024

/** Makes a frame of each line in the log of a container with a terminal. */
export class TerminalReader {
  #rest = ''

  push(chunk: Uint8Array): Frame[] {
    const lines = (this.#rest + Buffer.from(chunk).toString('latin1')).split(/\r?\n/)
    this.#rest = lines.pop()!.slice(0, terminalLineBytes)
    return lines.map((line) => ({ stream: 'stdout', payload: Buffer.from(`${line}\n`, 'latin1') }))
  }
}
