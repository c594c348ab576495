/**
 * Makes lines of the frames of a container's log. The engine puts the time and a space in front of each frame. It sends
 * a line of more than 16 KiB in several frames, of which only the last one ends with a newline.
 */
import type { LogLine } from '../runtime.ts'
import type { Frame } from './output.ts'

/** A longer line is cut. Binary data is cut after each frame, because it is six times as long in JSON. */
const partsMax = 64
const newline = 10
const space = 32

export class LineAssembler {
  readonly #parts: { readonly [stream in Frame['stream']]: Uint8Array[] } = {
    stdout: [],
    stderr: [],
  }
  #writtenAt = ''

  push(frames: readonly Frame[]): LogLine[] {
    return frames.flatMap(({ stream, payload }) => {
      const timeEnd = payload.indexOf(space)
      this.#writtenAt = Buffer.from(payload.subarray(0, timeEnd)).toString('latin1')
      const isEnd = payload.at(-1) === newline
      const parts = this.#parts[stream]
      parts.push(payload.slice(timeEnd + 1, isEnd ? -1 : undefined))
      return isEnd || parts.length >= partsMax || payload.includes(0) ? this.#take(stream) : []
    })
  }

  #take(stream: Frame['stream']): LogLine[] {
    const parts = this.#parts[stream]
    if (parts.length === 0) return []
    const text = Buffer.concat(parts.splice(0)).toString()
    // It has more digits than a number can hold.
    return [{ time: Date.parse(this.#writtenAt), stream, position: this.#writtenAt, text }]
  }

  /** The last lines, if they have no end. */
  rest(): LogLine[] {
    return [...this.#take('stdout'), ...this.#take('stderr')]
  }
}
